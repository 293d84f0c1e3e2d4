/** The tables of choices that were signed on paper. They are empty before protocol 5. */
import { equalBytes } from '../../../primitives/bytes.ts'
import { paperChoice } from '../../../primitives/calls/paper.ts'
import { array, struct, u32, u64, type Infer } from '../../../primitives/codec.ts'
import { accountId, transactionId } from '../../../primitives/ids.ts'
import { paperStepRow } from '../../../primitives/rows/paper-rows.ts'
import { PAPER_PROTOCOL } from '../../../primitives/protocol.ts'
import { accountsOfPerson, type PersonSources } from '../../identity/persons.ts'
import { defineTable, idPart, u32Part } from '../../runtime/table.ts'

export const PAPER_LIMITS = { waitingMax: 256, waitMs: 14n * 86_400_000n } as const

const contract = 'consent'

const proposal = struct({
  choice: paperChoice,
  officer: accountId,
  member: u32,
  height: u64,
  timeMs: u64,
})
export type Proposal = Infer<typeof proposal>

/** choice id → a choice that waits for a second officer. */
export const proposals = defineTable({
  contract,
  name: 'paperProposals',
  number: 20,
  key: [idPart],
  value: proposal,
})

/** member → its proposals, oldest first. Void ones stay until they have expired. */
export const queues = defineTable({
  contract,
  name: 'paperQueues',
  number: 21,
  key: [u32Part],
  value: array(struct({ id: transactionId, until: u64 }), { max: PAPER_LIMITS.waitingMax }),
})

/** consent id → the officers who recorded its first version. */
export const recorders = defineTable({
  contract,
  name: 'paperRecorders',
  number: 22,
  key: [idPart],
  value: array(accountId, { min: 1, max: 2 }),
})

/** patient → how many steps officers have taken for her. */
export const stepCounts = defineTable({
  contract,
  name: 'paperStepCounts',
  number: 23,
  key: [idPart],
  value: u32,
})

/** (patient, position from 0) → a step, for her trail. */
export const steps = defineTable({
  contract,
  name: 'paperSteps',
  number: 24,
  key: [idPart, u32Part],
  value: paperStepRow,
})

interface Version {
  readonly id: Uint8Array
  readonly version: number
}

/** The officers who recorded this version of a directive. Empty if a wallet signed it. */
export function findRecorders(
  sources: PersonSources,
  { id, version }: Version,
): readonly Uint8Array[] {
  if (sources.protocol < PAPER_PROTOCOL || version !== 1) return []
  return sources.reader.get(recorders, id) ?? []
}

export const isSamePerson = (sources: PersonSources, one: Uint8Array, other: Uint8Array): boolean =>
  accountsOfPerson(sources, one).some((account) => equalBytes(account, other))

/** Whether the account is of an officer who recorded the directive, which then permits it nothing. */
export const wasRecordedBy = (
  sources: PersonSources,
  directive: Version,
  account: Uint8Array,
): boolean =>
  findRecorders(sources, directive).some((officer) => isSamePerson(sources, account, officer))
