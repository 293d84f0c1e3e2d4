/** The `note` methods: a patient leaves a sealed note, and only its grantee gets it. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { patientNote } from '../../privacy/patient-note.ts'
import type { NotePort } from '../../rpc/methods/note.ts'
import type { Caller } from '../../rpc/ports.ts'
import type { NoteList, NoteOfMeanings, NoteStored } from '../../rpc/shapes/note.ts'
import type { NoteService } from '../charts/note-service.ts'
import { requireCharts } from './charts/chart.ts'
import type { NodeView } from './node-view.ts'

const PAGE_NOTES = 100

export class NodeNotes implements NotePort {
  readonly #node: NodeView<'executor' | 'world'>
  readonly #service: NoteService

  constructor(node: NodeView<'executor' | 'world'>, service: NoteService) {
    this.#node = node
    this.#service = service
  }

  async put(hex: string, caller: Caller): Promise<NoteStored> {
    requireCharts(this.#node.parts)
    const note = decode(patientNote, fromHex(hex))
    const sender = this.#service.senderOf(note)
    if (sender === undefined || toHex(sender) !== caller.account)
      throw new SteleError({ code: 'NOTE_REFUSED', message: 'the note is of another account' })
    return this.#service.put(note)
  }

  async meanings(patient: string, caller: Caller): Promise<NoteOfMeanings> {
    requireCharts(this.#node.parts)
    const note = await this.#service.meaningsOf(fromHex(patient), caller.account)
    return { note: note === undefined ? null : toHex(encode(patientNote, note)) }
  }

  async list(after: string | undefined, caller: Caller): Promise<NoteList> {
    requireCharts(this.#node.parts)
    const items: NoteList['items'] = []
    for await (const { note, until } of this.#service.notesFor(caller.account, after ?? '')) {
      items.push({ note: toHex(encode(patientNote, note)), until: Number(until) })
      if (items.length === PAGE_NOTES) return { items, next: toHex(note.body.consent) }
    }
    return { items, next: null }
  }
}
