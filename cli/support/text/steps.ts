/** The steps that a command leaves to the operator, as it prints them. */
import { commandText } from './command-text.ts'

export interface Step {
  readonly id: string
  readonly text: string
  /** The members that can take the step, if not any of them. */
  readonly by?: readonly number[]
  /** The arguments of `stele`. */
  readonly command?: readonly string[]
}

export const step = (id: string, text: string, ...command: string[]): Step => ({
  id,
  text,
  ...(command.length > 0 && { command }),
})

export const stepsText = (steps: readonly Step[]): string =>
  steps
    .map(({ text, command }, i) => {
      const line = command ? `\n      ${commandText(command)}` : ''
      return `${String(i + 1).padStart(2)}. ${text}${line}`
    })
    .join('\n')
