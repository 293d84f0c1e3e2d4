/** The state of the `trials` contract. Only institutions can have it proven. */
import {
  participantRow,
  resultsRow,
  slotRow,
  trialEntryRow,
  trialRow,
  trialVersionRow,
} from '../../primitives/calls/trials.ts'
import { u32 } from '../../primitives/codec.ts'
import { hash32 } from '../../primitives/ids.ts'
import { defineTable, idPart, u32Part } from '../runtime/table.ts'

const contract = 'trials'

export const trials = defineTable({
  contract,
  name: 'trials',
  number: 1,
  key: [idPart],
  value: trialRow,
})

/** (trial, version) → the protocol's hashes. */
export const versions = defineTable({
  contract,
  name: 'versions',
  number: 2,
  key: [idPart, u32Part],
  value: trialVersionRow,
})

/** (trial, participant) → the newest consent. */
export const participants = defineTable({
  contract,
  name: 'participants',
  number: 3,
  key: [idPart, idPart],
  value: participantRow,
})

/** (trial, number) → an entry. The numbers have no gaps, so a reader can prove that it has all. */
export const entries = defineTable({
  contract,
  name: 'entries',
  number: 4,
  key: [idPart, u32Part],
  value: trialEntryRow,
})

/** (trial, participant, slot) → the newest revision of one form. */
export const slots = defineTable({
  contract,
  name: 'slots',
  number: 5,
  key: [idPart, idPart, idPart],
  value: slotRow,
})

/** (trial, number) → the hash of the reported outcomes. */
export const results = defineTable({
  contract,
  name: 'results',
  number: 6,
  key: [idPart, u32Part],
  value: resultsRow,
})

/** member → how many trials it sponsors or is a site of. */
export const memberCounts = defineTable({
  contract,
  name: 'memberCounts',
  number: 7,
  key: [u32Part],
  value: u32,
})

/** (member, number) → trial. */
export const memberTrials = defineTable({
  contract,
  name: 'memberTrials',
  number: 8,
  key: [u32Part, u32Part],
  value: hash32,
})

/** (trial, site) → how many entries the site has made. Only version 2 counts them. */
export const siteEntries = defineTable({
  contract,
  name: 'siteEntries',
  number: 9,
  key: [idPart, u32Part],
  value: u32,
})
