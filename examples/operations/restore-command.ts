/** Runs `stele restore --dir --json` from a script, which has the other members vote meanwhile. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'
import type { Step } from '../../cli/support/text/steps.ts'

const LAUNCHER = resolve(import.meta.dirname, '../../node/stele')

export interface Ended {
  readonly event: 'ended'
  readonly state: string
  readonly newNode: number
  readonly missing: readonly string[]
  readonly steps: readonly Step[]
}

type Event = Ended | { readonly event: 'proposed'; readonly command: readonly string[] }

/** `vote` gets the arguments that the restore prints for the voters. Throws unless it succeeds. */
export async function restoreWithVotes(
  args: readonly string[],
  vote: (command: readonly string[]) => Promise<unknown>,
  env: NodeJS.ProcessEnv = process.env,
): Promise<Ended> {
  const child = spawn(LAUNCHER, ['restore', ...args, '--json'], { env })
  const closed = once(child, 'close')
  let said = ''
  let ended: Ended | undefined
  child.stderr.setEncoding('utf8').on('data', (text: string) => (said += text))
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      said += `${line}\n`
      const event = JSON.parse(line) as Event
      if (event.event === 'proposed') await vote(event.command)
      else ended = event
    }
    const [code] = (await closed) as [number | null]
    if (code !== 0) throw new Error(`stele restore exited with ${code}: ${said}`)
    return ended!
  } finally {
    // After a failed vote it would wait for days.
    child.kill()
  }
}
