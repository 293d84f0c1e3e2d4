/**
 * The table of the custodian's requests. The bytes on the socket, the client's methods and the
 * server's checks all derive from it. To add a request, add a row with an unused name to the file
 * of its subject in `requests/`. The compiler then asks for its handler in
 * `custodian/server/handlers.ts`.
 *
 * Callers and custodians of different releases talk to each other. A row's name and its answer's
 * tag are sent as text, so a released name, tag or schema never changes. The client repeats a
 * request after a broken connection, so every request must be safe to repeat.
 */
import { array, bytes } from '../primitives/codec.ts'
import { defineRequest, tagged } from './requests/define-request.ts'
import { KEY_REQUESTS } from './requests/keys.ts'
import { LABEL_REQUESTS } from './requests/labels.ts'
import { BODY_BYTES_MAX, ROUND_REQUESTS_MAX } from './requests/limits.ts'
import { PATIENT_REQUESTS } from './requests/patients.ts'
import { RECORD_REQUESTS } from './requests/records.ts'
import { STATE_REQUESTS } from './requests/state.ts'

const messages = array(bytes({ max: BODY_BYTES_MAX }), { max: ROUND_REQUESTS_MAX })

export const REQUESTS = {
  /** Encoded requests whose rows have a `step`. The socket's server answers each as if it came alone. */
  round: defineRequest({
    request: messages,
    answer: tagged('round', messages),
    method: 'custom',
    ifUnknown: () => undefined,
  }),
  ...KEY_REQUESTS,
  ...PATIENT_REQUESTS,
  ...LABEL_REQUESTS,
  ...RECORD_REQUESTS,
  ...STATE_REQUESTS,
}
