import { chmod, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { BaseError } from '../../client/errors.ts'
import { invariant } from '../../primitives/assert.ts'
import { toHex } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { MemosAnswer, MemosRequest } from '../../custodian-api/messages/alias-memos.ts'
import type { Backups } from '../backup/backups.ts'
import type { VisitsAnswer, VisitsRequest } from '../../custodian-api/messages/claims.ts'
import type { RepairPace } from '../../custodian-api/messages/repair-pace.ts'
import { findDuplicates } from '../patients/duplicates.ts'
import type { FactAnswer, FactRequest } from '../../custodian-api/messages/record-proofs.ts'
import { answerMark } from './gateway-marks.ts'
import type { Genomes } from '../genomics/genomes.ts'
import type { HeldAnswer, HeldRequest } from '../../custodian-api/messages/held-messages.ts'
import type { Listen } from '../../custodian-api/config/link-config.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { splitNotes } from '../../custodian-api/patients/patient-identity.ts'
import { isContradiction } from '../../custodian-api/patients/identity-claims.ts'
import type { RowsAnswer, RowsRequest } from '../../custodian-api/messages/studies.ts'
import { answerReviewRequest } from './review-requests.ts'
import type { Indexer } from '../search/indexer.ts'
import { NO_INDEX } from '../../custodian-api/messages/index-status.ts'
import { listenForGateways } from './tls-listener.ts'
import type { Tombstones } from '../tombstones/tombstones.ts'
import { BODY_BYTES_MAX, doorRequest, type DoorRequest, doorAnswer, type DoorAnswer } from '../../custodian-api/wire.ts'

/** Bytes a Unix socket's path may have; Linux takes 107, macOS 103. */
export const SOCKET_PATH_MAX = 103

interface DoorParts {
  readonly keys: CustodianKeys
  /** Whether the ledger has a record version; proven, because keys go when it has not. */
  readonly isRegistered: (record: Uint8Array, version: number) => Promise<boolean>
  /** Resolves when the ledger's erasures are applied, or throws. */
  readonly erasuresApplied?: () => Promise<void>
  /** Absent where there is no ledger to back up to. */
  readonly backups?: Pick<Backups, 'backUp' | 'busy' | 'changed' | 'giveWay' | 'isCurrent'>
  readonly tombstones?: Pick<Tombstones, 'answer'>
  readonly indexer?: Pick<Indexer, 'carryOut' | 'identityChanged' | 'packKept' | 'written'>
  readonly genomes?: Pick<Genomes, 'count' | 'packKept' | 'status'>
  /** Leaves out the duplicates that the ledger has merged. */
  readonly distinct?: (accounts: Uint8Array[]) => Promise<Uint8Array[]>
  readonly studyRows?: (asked: RowsRequest) => Promise<RowsAnswer>
  readonly aliasMemos?: (asked: MemosRequest) => Promise<MemosAnswer>
  readonly readHeld?: (asked: HeldRequest) => Promise<HeldAnswer>
  readonly update?: (subject: Uint8Array, request: Uint8Array) => Promise<Uint8Array>
  readonly readFact?: (asked: FactRequest) => Promise<FactAnswer>
  readonly findVisits?: (asked: VisitsRequest) => Promise<VisitsAnswer>
  readonly health?: { freeBytes(): Promise<bigint>; reachesNode(): Promise<boolean>; repairPace(): RepairPace }
  readonly logger: Logger
}

/**
 * The door between an institution's importer and its custodian: HTTP on a Unix socket that only the operating system's same user can open (mode 0600 in a
 * folder of 0700) or, where configured, the socket's group too; with `listen`, also mutual TLS. Keys come in; none ever goes out. The tag key of a relation goes out again, as do patient files and how old an imported version was, because importing further records needs them. So do a study's rows, for patients whose consent allows the export.
 */
export class CustodianDoor {
  readonly #path: string
  readonly #mode: number
  readonly #keys: CustodianKeys
  readonly #isRegistered: DoorParts['isRegistered']
  readonly #backups: DoorParts['backups']
  readonly #tombstones: DoorParts['tombstones']
  readonly #indexer: DoorParts['indexer']
  readonly #genomes: DoorParts['genomes']
  readonly #erasuresApplied: DoorParts['erasuresApplied']
  readonly #distinct: NonNullable<DoorParts['distinct']>
  readonly #studyRows: DoorParts['studyRows']
  readonly #aliasMemos: DoorParts['aliasMemos']
  readonly #readHeld: DoorParts['readHeld']
  readonly #update: DoorParts['update']
  readonly #readFact: DoorParts['readFact']
  readonly #findVisits: DoorParts['findVisits']
  readonly #health: DoorParts['health']
  readonly #logger: Logger
  readonly #listen: Listen | undefined
  readonly #servers: Server[] = []

  constructor(options: { readonly socket: string; readonly access?: 'owner' | 'group'; readonly listen?: Listen | undefined }, { keys, isRegistered, erasuresApplied, backups, tombstones, genomes, indexer, distinct = async (accounts) => accounts, studyRows, readFact, readHeld, aliasMemos, update, findVisits, health, logger }: DoorParts) {
    if (Buffer.byteLength(options.socket) > SOCKET_PATH_MAX) {
      throw new SteleError({ code: 'CUSTODIAN_SOCKET_LONG', message: 'the path of the socket is too long', details: { socket: options.socket, bytesMax: SOCKET_PATH_MAX } })
    }
    this.#path = options.socket
    this.#listen = options.listen
    this.#mode = options.access === 'group' ? 0o660 : 0o600
    this.#keys = keys
    this.#isRegistered = isRegistered
    this.#erasuresApplied = erasuresApplied
    this.#backups = backups
    this.#tombstones = tombstones
    this.#genomes = genomes
    this.#indexer = indexer
    this.#distinct = distinct
    this.#studyRows = studyRows
    this.#readFact = readFact
    this.#aliasMemos = aliasMemos
    this.#readHeld = readHeld
    this.#update = update
    this.#findVisits = findVisits
    this.#health = health
    this.#logger = logger
  }

  /** Resolves when the socket takes requests. The lock on the data folder is held, so a socket left there is a dead one's. */
  async start(): Promise<void> {
    if (this.#servers.length > 0) return
    await rm(this.#path, { force: true })
    const server = createServer((request, response) => void this.#serve(request, response))
    server.requestTimeout = 10_000
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen(this.#path, resolve)
    })
    await chmod(this.#path, this.#mode)
    this.#servers.push(server)
    if (this.#listen !== undefined) this.#servers.push(await listenForGateways(this.#listen, (request, response) => void this.#serve(request, response), this.#logger))
  }

  async stop(): Promise<void> {
    await Promise.all(this.#servers.splice(0).map((server) => new Promise((resolve) => server.close(resolve))))
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await this.respond(readBody(request))
    // A busy caller's connection would otherwise keep a closed server from ending.
    if (this.#servers.length === 0) response.setHeader('connection', 'close')
    response.writeHead(200, { 'content-type': 'application/octet-stream', 'content-length': body.length }).end(body)
  }

  /** Also for the updates that run in this process. */
  async respond(request: Uint8Array | Promise<Uint8Array>): Promise<Uint8Array> {
    const answer = await this.#answer(request).catch((error: unknown): DoorAnswer => {
      this.#logger.warn({ error }, 'a request at the door was refused')
      // The node is down or behind. Clients of every release repeat a request after this code.
      if (error instanceof BaseError && error.retryable) return { kind: 'refused', value: { code: 'CUSTODIAN_CATCHING_UP', message: `the custodian is waiting for the network (${error.code})` } }
      if (error instanceof Error && error.name === 'AbortError') return { kind: 'refused', value: { code: 'CUSTODIAN_CATCHING_UP', message: 'the custodian is stopping' } }
      // The text of foreign errors may hold paths; the code says enough to the caller.
      return { kind: 'refused', value: { code: errorCode(error) ?? 'INTERNAL', message: error instanceof SteleError ? error.message : 'the log of the custodian says more' } }
    })
    return encode(doorAnswer, answer)
  }

  async #answer(request: Uint8Array | Promise<Uint8Array>): Promise<DoorAnswer> {
    const asked = decode(doorRequest, await request, { maxBytes: BODY_BYTES_MAX })
    if (asked.kind === 'freeBytes') return { kind: 'freeBytes', value: (await this.#health?.freeBytes()) ?? null }
    if (asked.kind === 'reachesNode') return { kind: 'reachesNode', value: (await this.#health?.reachesNode()) ?? true }
    if (asked.kind === 'repairPace') return { kind: 'repairPace', value: this.#health?.repairPace() ?? null }
    if (asked.kind === 'gatewayMark') return { kind: 'gatewayMark', value: await answerMark(this.#keys.gatewayMarks, asked.value) }
    // The indexer waits for erasures itself, and a status must not hold up the backups.
    if (asked.kind === 'index') return { kind: 'index', value: (await this.#indexer?.carryOut(asked.value.command)) ?? NO_INDEX }
    if (!ONLY_STORING.has(asked.kind)) await this.#erasuresApplied?.()
    if (asked.kind === 'keepPack') await this.#backups?.giveWay(asked.value.subject)
    const account = accountStoredFor(asked)
    if (account !== undefined) await this.#keys.requireNotErased(account)
    this.#backups?.busy()
    const answer = await this.#carryOut(asked)
    const changed = changedSubject(asked)
    if (changed !== undefined) this.#backups?.changed(changed)
    if (changed !== undefined && (asked.kind === 'claimIdentity' || asked.kind === 'claimNoted')) this.#indexer?.identityChanged(changed)
    if (asked.kind === 'keepPack') this.#indexer?.packKept(asked.value.subject, asked.value.entries.length)
    return answer
  }

  async #backUp(subject: Uint8Array): Promise<DoorAnswer> {
    try {
      await this.#backups?.backUp(subject)
      return { kind: 'kept', value: {} }
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      const code = error.code === 'CLIENT_TX_FAILED' ? String(error.details['result']) : error.code
      // A change of members can spoil a dealing, and other writers can keep changing the chart.
      const retryable = error.retryable || ['CHART_CHANGED', 'DEALING_INVALID'].includes(code)
      return { kind: 'backupPending', value: { code, retryable } }
    }
  }

  async #carryOut(asked: Exclude<DoorRequest, { kind: 'index' | 'freeBytes' | 'reachesNode' | 'gatewayMark' | 'repairPace' }>): Promise<DoorAnswer> {
    switch (asked.kind) {
      case 'backUp':
        return this.#backUp(asked.value.subject)
      case 'studyRows':
      case 'studyOutcomes': {
        invariant(this.#studyRows !== undefined, 'a custodian with a ledger builds rows')
        const { outcomes, ...rows } = await this.#studyRows(asked.value)
        return asked.kind === 'studyRows' ? { kind: 'studyRows', value: rows } : { kind: 'studyOutcomes', value: { ...rows, outcomes } }
      }
      case 'readFact':
        invariant(this.#readFact !== undefined, 'a custodian with a ledger reads facts')
        return { kind: 'fact', value: await this.#readFact(asked.value) }
      case 'findVisits':
        invariant(this.#findVisits !== undefined, 'a custodian with a ledger finds visits')
        return { kind: 'visits', value: await this.#findVisits(asked.value) }
      case 'update':
        invariant(this.#update !== undefined, 'a custodian with a ledger applies updates')
        return { kind: 'updated', value: await this.#update(asked.value.subject, asked.value.request) }
      case 'aliasMemos':
        invariant(this.#aliasMemos !== undefined, 'a custodian with a ledger reads memos')
        return { kind: 'aliasMemos', value: await this.#aliasMemos(asked.value) }
      case 'readHeld':
        invariant(this.#readHeld !== undefined, 'a custodian with a ledger reads held messages')
        return { kind: 'held', value: await this.#readHeld(asked.value) }
      case 'tombstones':
        return { kind: 'tombstones', value: (await this.#tombstones?.answer(asked.value)) ?? [] }
      case 'giveUpAccount':
        await this.#keys.tombstones.add(asked.value.subject)
        return { kind: 'kept', value: {} }
      case 'keepKeys':
        await this.#keys.sections.put(asked.value, asked.value.keys.map((entry, section) => ({ section, ...entry, changedMs: asked.value.changedMs })), () => this.#isRegistered(asked.value.record, asked.value.version))
        return { kind: 'kept', value: {} }
      case 'keepPack':
        await this.#keys.packs.put(asked.value, Date.now())
        this.#genomes?.packKept(asked.value)
        return { kind: 'kept', value: {} }
      case 'countGenomes':
        invariant(this.#genomes !== undefined, 'a custodian with a ledger counts genomes')
        return { kind: 'genomeCount', value: await this.#genomes.count(asked.value) }
      case 'genomeStatus':
        invariant(this.#genomes !== undefined, 'a custodian with a ledger counts genomes')
        return { kind: 'genomeStatus', value: await this.#genomes.status(asked.value.subject) }
      case 'packNotes': {
        const { entries = [] } = (await this.#keys.packs.get(asked.value.pack)) ?? {}
        return { kind: 'packNotes', value: entries.map(({ slot, note }) => ({ slot, note })) }
      }
      case 'keepRelation':
        await this.#keys.putTagKey(asked.value.subject, asked.value.tagKey)
        return { kind: 'kept', value: {} }
      case 'relation':
        return { kind: 'relation', value: { tagKey: (await this.#keys.tagKey(asked.value.subject)) ?? null } }
      case 'keepEnrolment':
        // The tag key first: an enrolment that is remembered has it.
        if (asked.value.tagKey !== null) await this.#keys.putTagKey(asked.value.account, asked.value.tagKey)
        await this.#keys.enrolments.put(asked.value.card, asked.value.transaction)
        return { kind: 'kept', value: {} }
      case 'enrolment':
        return { kind: 'enrolment', value: { transaction: (await this.#keys.enrolments.get(asked.value.card)) ?? null } }
      case 'findKeys': {
        const found = await this.#keys.sections.find(asked.value.record, asked.value.version, asked.value.commitments)
        return found === undefined ? { kind: 'noKeys', value: {} } : { kind: 'keysFound', value: { changedMs: found.changedMs } }
      }
      case 'findAccounts':
        return { kind: 'accounts', value: await this.#distinct(await this.#keys.patients.find(asked.value.identity)) }
      case 'duplicates':
        return { kind: 'duplicates', value: await findDuplicates(this.#keys.patients) }
      case 'findByName':
        return { kind: 'foundAccounts', value: await this.#keys.patients.everyone.findByName(asked.value) }
      case 'findInSystem':
        return { kind: 'foundAccounts', value: await this.#keys.patients.everyone.findInSystem(asked.value.system) }
      case 'searchPatients': {
        const found = await this.#keys.patients.search(asked.value.text)
        const distinct = await this.#distinct(found.map(({ account }) => account))
        return { kind: 'patients', value: found.filter(({ account }) => distinct.includes(account)) }
      }
      case 'identity':
        return { kind: 'identity', value: splitNotes(await this.#keys.patients.identity(asked.value.subject)).identity }
      case 'patient':
        return { kind: 'candidates', value: [{ account: asked.value.subject, ...splitNotes(await this.#keys.patients.identity(asked.value.subject)) }] }
      case 'matchPatients': {
        const found = await this.#keys.patients.match({ ...asked.value.identity, notes: asked.value.notes })
        return { kind: 'candidates', value: found.map(({ account, identity }) => ({ account, ...splitNotes(identity) })) }
      }
      case 'claimNoted':
      case 'claimIdentity': {
        const { subject, identity, mode } = asked.value
        const result = await this.#keys.patients.claim(subject, asked.kind === 'claimNoted' ? { ...identity, notes: asked.value.notes } : identity, mode)
        for (const other of mode === 'check' || asked.kind !== 'claimNoted' ? [] : await this.#keys.patients.spreadShared(subject)) {
          this.#backups?.changed(other)
          this.#indexer?.identityChanged(other)
        }
        if (mode === 'correct') this.#logger.info({ account: toHex(subject), fields: result.differing }, 'a patient identity was corrected')
        else if (isContradiction(result)) {
          const fields = { account: toHex(subject), fields: result.differing, otherAccounts: result.owners.length }
          this.#logger.warn(fields, mode === 'confirm' ? 'the operator confirmed a differing patient identity' : 'a patient identity contradicts what is known')
        }
        return { kind: 'claim', value: result }
      }
      case 'reviews':
        return { kind: 'reviews', value: await answerReviewRequest(this.#keys, this.#logger, asked.value) }
      case 'rememberLabels':
        return { kind: 'labels', value: await this.#keys.patients.rememberLabels(asked.value.subject, asked.value.labels) }
      case 'addLabels':
        return { kind: 'labelsAdded', value: await this.#keys.patients.labels.begin(asked.value) }
      case 'replaceLabels':
        return { kind: 'labelsAdded', value: await this.#keys.patients.labels.replace(asked.value) }
      case 'finishLabels': {
        if (asked.value.others !== null) this.#indexer?.written(asked.value.subject, asked.value.indexSoon)
        const inherited = await this.#keys.patients.labels.finish(asked.value)
        return { kind: 'labelsFinished', value: { inherited, isBackedUp: (await this.#backups?.isCurrent(asked.value.subject)) ?? false } }
      }
      case 'shareLabels':
        await this.#keys.patients.labels.share(asked.value.accounts)
        return { kind: 'kept', value: {} }
      case 'settleLabels':
        await this.#keys.patients.labels.settle(asked.value.subject, asked.value.inherited)
        return { kind: 'kept', value: {} }
      case 'forgetRecords':
        await this.#keys.patients.forgetRecords(asked.value.subject, asked.value.records)
        return { kind: 'kept', value: {} }
      case 'forgetLabels':
        await this.#keys.patients.labels.clear(asked.value.subject)
        this.#logger.warn({ account: toHex(asked.value.subject) }, 'the operator cleared the remembered labels of an account')
        return { kind: 'kept', value: {} }
    }
  }
}

/** These give nothing out, so they need not wait for erasures. */
const ONLY_STORING: ReadonlySet<DoorRequest['kind']> = new Set(['keepKeys', 'keepPack', 'keepRelation', 'keepEnrolment'])

function accountStoredFor(asked: DoorRequest): Uint8Array | undefined {
  if (asked.kind === 'keepEnrolment') return asked.value.account
  const stores = ONLY_STORING.has(asked.kind) || asked.kind === 'claimIdentity' || asked.kind === 'claimNoted' || asked.kind === 'rememberLabels' || asked.kind === 'addLabels' || asked.kind === 'replaceLabels'
  return stores && 'subject' in asked.value ? asked.value.subject : undefined
}

/** The account whose tag key or patient file a request may have changed. */
function changedSubject({ kind, value }: DoorRequest): Uint8Array | undefined {
  if (kind === 'keepEnrolment') return value.tagKey === null ? undefined : value.account
  if (kind === 'claimIdentity' || kind === 'claimNoted') return value.mode === 'check' ? undefined : value.subject
  if (kind === 'addLabels' || kind === 'replaceLabels') return value.isPreview ? undefined : value.subject
  return kind === 'keepRelation' || kind === 'rememberLabels' || kind === 'forgetLabels' ? value.subject : undefined
}

async function readBody(request: IncomingMessage): Promise<Uint8Array> {
  const pieces: Buffer[] = []
  let length = 0
  for await (const piece of request as AsyncIterable<Buffer>) {
    length += piece.length
    if (length > BODY_BYTES_MAX) throw new SteleError({ code: 'CODEC_TOO_LARGE', message: 'more bytes than allowed here', details: { bytesMax: BODY_BYTES_MAX } })
    pieces.push(piece)
  }
  return new Uint8Array(Buffer.concat(pieces))
}
