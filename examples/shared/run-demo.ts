/** Runs an example's steps on a temporary network, as a program that takes no options. */
import { perform, type DemoNetwork } from '../../cli/demo/perform.ts'
import type { Commands } from '../dataset/commands.ts'

export type Say = (line: string) => void
/** A title, and a function that throws if a check fails. */
export type Step<Scene> = readonly [string, (scene: Scene, say: Say) => Promise<void>]

/** What a scene may hold that must end with the demo. */
interface Resources {
  readonly stele?: Commands
  close?(): Promise<void>
}

export interface Demo<Network, Scene> {
  readonly help: string
  readonly network: new () => Network
  readonly start: readonly [title: string, (network: Network, say: Say) => Promise<void>]
  readonly setUp: readonly [title: string, (network: Network, say: Say) => Promise<Scene>]
  readonly steps: readonly Step<Scene>[]
}

/** Ends the process: with 1 if a check fails, and with 130 on a signal. */
export async function runDemo<Network extends DemoNetwork, Scene extends Resources>(
  demo: Demo<Network, Scene>,
): Promise<never> {
  if (process.argv.length > 2) {
    process.stderr.write(demo.help)
    process.exit(process.argv[2] === '--help' ? 0 : 2)
  }
  const [starting, start] = demo.start
  const [settingUp, setUp] = demo.setUp
  let stele: Commands | undefined
  const code = await perform(new demo.network(), {
    async tell(network, progress) {
      const say: Say = (line) => progress.say(line)
      await progress.step(starting, () => start(network, say))
      const scene = await progress.step(settingUp, () => setUp(network, say))
      stele = scene.stele
      try {
        for (const [title, step] of demo.steps)
          await progress.step(title, () => step(scene, (line) => say(`    ${line}`)))
      } finally {
        await scene.close?.()
      }
    },
    end: () => stele?.stop(),
  })
  process.exit(code)
}
