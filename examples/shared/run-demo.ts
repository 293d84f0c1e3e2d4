/** Runs a demo's steps on four nodes, as a program that takes no options. */
import { perform } from '../../cli/demo/perform.ts'
import type { Stage } from '../../cli/demo/stage.ts'

export type Say = (line: string) => void
/** A title, and a function that throws if a check fails. */
export type Step<Scene> = readonly [string, (scene: Scene, say: Say) => Promise<void>]

export interface Demo<Scene> {
  readonly help: string
  readonly start: readonly [title: string, (stage: Stage) => Promise<void>]
  readonly setUp: readonly [title: string, (stage: Stage) => Promise<Scene>]
  readonly steps: readonly Step<Scene>[]
}

/** Returns the exit code. */
export async function runDemo<Scene extends { close(): Promise<void> }>({
  help,
  start: [starting, start],
  setUp: [settingUp, setUp],
  steps,
}: Demo<Scene>): Promise<number> {
  if (process.argv.length > 2) {
    process.stderr.write(help)
    return process.argv[2] === '--help' ? 0 : 2
  }
  return perform({
    async tell(stage, progress) {
      await progress.step(starting, () => start(stage))
      const scene = await progress.step(settingUp, () => setUp(stage))
      try {
        for (const [title, step] of steps)
          await progress.step(title, () => step(scene, (line) => progress.say(`    ${line}`)))
      } finally {
        await scene.close()
      }
    },
  })
}
