/** `npm run demo:emergency`: policy, refusals, break-glass and guardians on a real network. */
import { perform } from '../../cli/demo/perform.ts'
import { setScene } from './scene.ts'
import { STEPS } from './steps.ts'

const HELP = `Shows a policy vote, a patient's refusal, break-glass, guardians and a wallet recovery on four nodes.
It checks each step, and exits with 1 if a check fails. It takes no options.

  npm run demo:emergency
`

async function main(): Promise<number> {
  if (process.argv.length > 2) {
    process.stderr.write(HELP)
    return process.argv[2] === '--help' ? 0 : 2
  }
  return perform({
    async tell(stage, progress) {
      await progress.step('starting four nodes and a custodian', async () => {
        await stage.startNodes(4)
        await stage.restartCustodian(1)
      })
      const scene = await progress.step("enrolling people and importing Ana's chart", () =>
        setScene(stage),
      )
      try {
        for (const [title, step] of STEPS)
          await progress.step(title, () => step(scene, (line) => progress.say(`    ${line}`)))
      } finally {
        await scene.close()
      }
    },
  })
}

process.exit(await main())
