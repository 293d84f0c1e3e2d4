/** Asks the person at the terminal before a step that is hard to undo. */
import { createInterface } from 'node:readline/promises'
import { SteleError } from '../../primitives/error.ts'

export const hasTerminal = (): boolean =>
  process.stdin.isTTY === true && process.stderr.isTTY === true

/** Asks at the terminal. Without one it throws `USAGE_NOT_CONFIRMED` with `instead`. */
export async function confirm(question: string, instead: string): Promise<boolean> {
  if (!hasTerminal()) {
    const message = `nothing was approved, because there is no terminal to ask; ${instead}`
    throw new SteleError({ code: 'USAGE_NOT_CONFIRMED', message })
  }
  return askYes(question)
}

export async function askYes(question: string): Promise<boolean> {
  const lines = createInterface({ input: process.stdin, output: process.stderr })
  const ended = new Promise<string>((resolve) => lines.once('close', () => resolve('')))
  // Ctrl-C and Ctrl-D reject the question, and mean no.
  const asked = lines.question(`${question} Type "yes": `).catch(() => '')
  const answer = await Promise.race([asked, ended])
  lines.close()
  return answer.trim().toLowerCase() === 'yes'
}
