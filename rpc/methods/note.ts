/** Methods for the sealed note in which a patient tells a grantee their name and accounts. */
import { Type } from 'typebox'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { auth, hash, hexUpTo } from '../schema.ts'
import { noteList, noteOfMeanings, noteStored } from '../shapes/note.ts'
import type { NoteList, NoteOfMeanings, NoteStored } from '../shapes/note.ts'
import { callerOf } from '../signed.ts'

export interface NotePort {
  put(note: string, caller: Caller): Promise<NoteStored>
  list(after: string | undefined, caller: Caller): Promise<NoteList>
  meanings(patient: string, caller: Caller): Promise<NoteOfMeanings>
}

export interface NotePorts {
  readonly note: NotePort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<NotePorts>()

const put = defineMethod({
  name: 'note_put',
  summary: "Stores a patient's sealed note for the grantee of a consent.",
  description:
    'For the patient. The node copies the note to the other voters. Each deletes it when the consent ends or the patient is erased. It also stores the note that `note_meanings` returns. Calling this again is harmless.',
  params: { note: hexUpTo(16 * 1024, 'the encoded note'), auth },
  result: noteStored,
  errors: ['RPC_UNAUTHENTICATED', 'NOTE_REFUSED', 'NOTE_TOO_FEW_COPIES', 'UPGRADE_VOTE_MISSING'],
  examples: [
    {
      name: 'a first note',
      params: { note: SAMPLE.bytes, auth: SAMPLE.auth },
      result: { stored: true, sequence: 1 },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: 15_000,
  handle: (ports, { note }, context) => ports.note.put(note, callerOf(context)),
})

const list = defineMethod({
  name: 'note_list',
  summary: "Returns the patients' notes of the consents that the caller holds now.",
  description: 'By consent id, 100 at a time. `listPatients` opens and verifies them.',
  params: { auth, after: Type.Optional(hash('the `next` of the previous page')), consistency },
  result: noteList,
  errors: ['RPC_UNAUTHENTICATED', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'one note',
      params: { auth: SAMPLE.auth },
      result: { items: [{ note: SAMPLE.bytes, until: 1_798_761_600_000 }], next: null },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.note.list(params.after, callerOf(context))
  },
})

const meanings = defineMethod({
  name: 'note_meanings',
  summary: "Returns the encrypted note that says what the tags of a patient's refusals mean.",
  description:
    'For the patient, and the institution that keeps her chart. The note outlasts her erasure.',
  params: { patient: hash("the patient's account"), auth },
  result: noteOfMeanings,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_NOT_FOUND', 'UPGRADE_VOTE_MISSING'],
  examples: [
    {
      name: 'a note',
      params: { patient: SAMPLE.patient, auth: SAMPLE.auth },
      result: { note: SAMPLE.bytes },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: 15_000,
  handle: (ports, { patient }, context) => ports.note.meanings(patient, callerOf(context)),
})

export const noteMethods = [put, list, meanings] as const
