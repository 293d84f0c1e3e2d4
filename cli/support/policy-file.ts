/** Reads and checks the policy file that a command is given. */
import { checkPolicy } from '../../cedar/check.ts'
import type { CheckedPolicy } from '../../cedar/check.ts'
import { readInput } from '../../host/input-file.ts'
import { decodeText } from '../../host/text.ts'
import { SteleError } from '../../primitives/error.ts'
import { POLICY_FILE_BYTES_MAX } from '../../primitives/policy/policy-file.ts'
import { say } from './output.ts'

/** The text of a policy file or a file of cases; `-` is standard input. Throws `INPUT_UNREADABLE`. */
export async function readPolicyInput(path: string): Promise<string> {
  const input = await readInput(path, POLICY_FILE_BYTES_MAX)
  if ('bytes' in input) return decodeText(input.bytes)
  throw new SteleError({
    code: 'INPUT_UNREADABLE',
    message: 'the file cannot be used',
    details: { file: path, rule: input.rule },
    cause: input.cause,
  })
}

/** Prints the warnings. Throws `POLICY_INVALID`. */
export function checkAndWarn(source: string): CheckedPolicy {
  const checked = checkPolicy(source)
  for (const warning of checked.warnings) say(`warning: ${warning}`)
  return checked
}

export async function readPolicyFile(path: string): Promise<CheckedPolicy> {
  return checkAndWarn(await readPolicyInput(path))
}
