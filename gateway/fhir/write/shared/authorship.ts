/** Says who wrote a version, for FHIR writes and HL7 messages alike. */
import type { Authorship } from '../../../../client/packs/descriptor.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import type { Caller } from '../../../auth/caller.ts'

/** Names the writer, as each stored version records it. */
export function authorshipOf({ details, client, grant: { author } }: Caller): Authorship {
  if (author === undefined) return { writer: details.who, writerAccount: toHex(client.signer().id) }
  const person = author.isPatient ? 'The patient' : details.who
  return { writer: `${person} (${details.device})`, writerAccount: author.account }
}
