/** Results of the `note` methods. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { hash, nullable, record } from '../schema.ts'

export const noteStored = record({
  stored: Type.Boolean({ description: 'if false, send the note again with a higher number' }),
  sequence: Type.Integer({ minimum: 0, description: 'number of the newest note of the consent' }),
})
export type NoteStored = Static<typeof noteStored>

export const noteList = record({
  items: Type.Array(
    record({
      note: Type.String({ description: 'the encoded note, as hex' }),
      until: Type.Number({ description: 'the end of its consent, in ms since the epoch' }),
    }),
  ),
  next: nullable(hash('pass it as `after`; null on the last page')),
})
export type NoteList = Static<typeof noteList>

export const noteOfMeanings = record({
  note: nullable(Type.String({ description: 'the encoded note, as hex' })),
})
export type NoteOfMeanings = Static<typeof noteOfMeanings>
