/** Opens a governance key file in the browser, with errors in the portal's words. */
import { errorCode, openGovernanceKey } from 'stele/portal'
import { text } from '../text/staff/proposals.ts'
import { UserError } from '../ui/states.tsx'

const KEY_FILE_BYTES_MAX = 64 * 1024
const KEY_PROBLEMS: Readonly<Record<string, string>> = {
  KEYSTORE_MALFORMED: text.notAKey,
  KEYSTORE_KIND: text.notAKey,
  KEYSTORE_WRONG_PASSPHRASE: text.wrongPassphrase,
  KEYSTORE_DAMAGED: text.damaged,
}

export async function keyOf(file: File, passphrase: string): ReturnType<typeof openGovernanceKey> {
  if (file.size > KEY_FILE_BYTES_MAX) throw new UserError(text.notAKey)
  return openGovernanceKey(await file.text(), passphrase).catch((error: unknown) => {
    const problem = KEY_PROBLEMS[errorCode(error) ?? '']
    throw problem === undefined ? error : new UserError(problem)
  })
}
