/** The entry of the `stele` command: the core's command line, with the add-ons. */
import { runProgram } from '../cli/main.ts'
import { ADD_ONS } from './add-ons.ts'
import { SUMMARIES } from './command-summaries.ts'

/** Runs one command, and returns its exit code. */
export const runCli = (argv: readonly string[]): Promise<number> =>
  runProgram(argv, ADD_ONS, SUMMARIES)
