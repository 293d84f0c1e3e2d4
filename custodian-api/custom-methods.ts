/**
 * The client's methods that do more than send one request. Most of them fall back on an older
 * request if the custodian is of an earlier release. Those of 0.1.0 are in `socket-client.ts`.
 */
import type { PackKeys } from '../client/packs/deal-keys.ts'
import type { EntryInput } from '../client/packs/plan-packs.ts'
import { invariant } from '../primitives/assert.ts'
import { SteleError } from '../primitives/error.ts'
import { DerivedMethods } from './derived-methods.ts'
import { LabelGraph } from './labels/graph.ts'
import type { IndexCommand, IndexStatus } from './messages/index-status.ts'
import type { AddLabels, FinishLabels, LabelsAdded, LabelsFinished } from './messages/labels.ts'
import type { WriteKept } from './messages/labels.ts'
import { openPackOf } from './messages/pack-keys.ts'
import type { AnswerOf, RequestOf, ReviewRequest } from './messages/reviews.ts'
import type { BareRowsAnswer, RowsAnswer, RowsRequest } from './messages/studies.ts'
import type { ClaimMode, ClaimResult } from './patients/identity-claims.ts'
import { NO_LABELS, type RememberedLabels } from './patients/patient-file.ts'
import { identifying, NO_IDENTITY, splitNotes } from './patients/patient-identity.ts'
import type { PatientIdentity } from './patients/patient-identity.ts'
import { holds, mainNumber, narrow, type Candidate } from './patients/patient-matching.ts'
import { TIMEOUT_MS } from './requests/limits.ts'
import { isUnknownRequest, type RequestResult } from './wire.ts'

function joinNotes({ account, identity, notes }: RequestResult<'patient'>[number]): Candidate {
  return { account, identity: { ...identity, notes } }
}

/** For a custodian of an earlier release, which takes every number to identify. */
const withoutNotes = (claim: PatientIdentity): PatientIdentity =>
  claim.notes === undefined
    ? claim
    : { ...splitNotes(claim).identity, identifiers: identifying(claim) }

export class CustomMethods extends DerivedMethods {
  /** The keys are on the custodian's disk when this returns. `inputs` spare its indexer a download. */
  async keepPack(keys: PackKeys, inputs?: readonly EntryInput[]): Promise<void> {
    if (inputs && (await this.askIfKnown('keepOpenPack', openPackOf(keys, inputs)))) return
    const { subject, pack, entries } = keys
    await this.ask('keepPack', { subject, pack, entries: [...entries] })
  }

  /** `addLabels` and `keepPack` in one request. */
  async keepWrite(
    keys: PackKeys,
    inputs: readonly EntryInput[],
    labels: RememberedLabels,
  ): Promise<WriteKept> {
    const kept = await this.askIfKnown('keepWrite', { pack: openPackOf(keys, inputs), labels })
    if (kept !== undefined) return kept
    const added = await this.addLabels({ subject: keys.subject, labels, isPreview: false })
    await this.keepPack(keys)
    return { added, isSettled: false }
  }

  /** The accounts that a patient's identifiers lead to. With several, the patient is ambiguous. */
  async findAccounts(identity: PatientIdentity): Promise<Uint8Array[]> {
    if (identity.notes === undefined || identity.identifiers.every(({ system }) => system === ''))
      return this.ask('findAccounts', { identity: splitNotes(identity).identity })
    const { likely } = narrow(identity, await this.matchPatients(identity))
    const main = mainNumber(identity)
    if (likely.length > 1 && likely.every((each) => holds(each.identity, main))) {
      // The custodian knows whether they are duplicates that have been merged.
      const distinct = await this.findAccounts({ ...NO_IDENTITY, identifiers: [main!] })
      if (distinct.length === 1) return distinct
    }
    if (likely.length > 0 || identity.linkedIds.length === 0)
      return likely.map(({ account }) => account)
    return this.findAccounts({ ...NO_IDENTITY, linkedIds: identity.linkedIds })
  }

  /** The accounts that have a claim's numbers, with all that is known of each. */
  async matchPatients(claim: PatientIdentity): Promise<Candidate[]> {
    const found = await this.ask('matchPatients', splitNotes(claim))
    if (found !== undefined) return found.map(joinNotes)
    const accounts = await this.findAccounts(withoutNotes(claim))
    return Promise.all(accounts.map((account) => this.patient(account)))
  }

  /** As `identity`, with the notes of the patient index. */
  async patient(account: Uint8Array): Promise<Candidate> {
    const [found] = (await this.ask('patient', { subject: account })) ?? []
    return found ? joinNotes(found) : { account, identity: await this.identity(account) }
  }

  /** Compares an identity with the account's and, as `mode` says, remembers it in the same step. */
  async claimIdentity(
    subject: Uint8Array,
    identity: PatientIdentity,
    mode: ClaimMode,
  ): Promise<ClaimResult> {
    const noted =
      identity.notes && (await this.ask('claimNoted', { subject, ...splitNotes(identity), mode }))
    if (noted) return noted
    const olderMode = mode === 'correct' ? 'confirm' : mode
    return this.ask('claimIdentity', { subject, identity: withoutNotes(identity), mode: olderMode })
  }

  /** Reads or changes the review queue, or the record of checks at other institutions. */
  async reviews<Kind extends ReviewRequest['kind']>(
    kind: Kind,
    asked: RequestOf<Kind>,
  ): Promise<AnswerOf<Kind>> {
    const value: unknown =
      kind === 'open'
        ? { ...asked, identity: splitNotes((asked as RequestOf<'open'>).identity).identity }
        : asked
    const answer = await this.ask('reviews', { kind, value } as ReviewRequest)
    invariant(answer.kind === kind, 'the response fits the request')
    return answer.value as AnswerOf<Kind>
  }

  /** Remembers the labels of a write, and returns what they inherit from all that is remembered. */
  async addLabels(value: AddLabels): Promise<LabelsAdded> {
    const added = await this.ask('addLabels', value)
    if (added !== undefined) return added
    const all = await this.rememberLabels(value.subject, value.isPreview ? NO_LABELS : value.labels)
    return LabelGraph.of(value.labels, LabelGraph.of(all)).about(value.labels.resources)
  }

  /** As `addLabels`, but the custodian first forgets what it knew of these resources. */
  async replaceLabels(value: AddLabels): Promise<LabelsAdded> {
    const added = await this.ask('replaceLabels', value)
    if (added !== undefined) return added
    const message = 'the custodian cannot relabel; restart it with this release'
    throw new SteleError({ code: 'CUSTODIAN_REFUSED', message })
  }

  /**
   * Tells which labels a committed write holds, and returns what is left to do before the write is
   * acknowledged.
   */
  async finishLabels(value: FinishLabels): Promise<LabelsFinished> {
    const finished = await this.ask('finishLabels', value)
    if (finished !== undefined) return finished
    const all = await this.rememberLabels(value.subject, NO_LABELS)
    return { inherited: LabelGraph.of(all).needs(null), isBackedUp: false }
  }

  /**
   * When this returns, the subject's tag key and patient file survive the loss of the custodian's
   * folder, unless the network has no charts yet. Throws `CUSTODIAN_BACKUP_PENDING`.
   */
  async backUp(subject: Uint8Array): Promise<void> {
    const answer = await this.ask('backUp', { subject })
    if (answer.kind !== 'backupPending') return
    throw new SteleError({
      code: 'CUSTODIAN_BACKUP_PENDING',
      message: 'the custodian has not backed up the patient file yet',
      details: { reason: answer.value.code },
      retryable: answer.value.retryable,
    })
  }

  /**
   * The rows of those accounts that consent to a study and are in its cohort. A custodian of an
   * earlier release gives no outcomes.
   */
  async studyRows(asked: RowsRequest): Promise<BareRowsAnswer & Partial<RowsAnswer>> {
    return (await this.ask('studyOutcomes', asked)) ?? this.ask('studyRows', asked)
  }

  /** Asks the indexer. Importers use `flushIndex`. */
  index(command: IndexCommand): Promise<IndexStatus> {
    return this.ask('index', { command }).catch((error: unknown) => {
      if (command !== 'catchUp' || !isUnknownRequest(error)) throw error
      return this.ask('index', { command: 'flush' }, TIMEOUT_MS.status)
    })
  }
}
