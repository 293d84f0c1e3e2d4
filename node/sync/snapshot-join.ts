import { existsSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { equalBytes } from '../../primitives/bytes.ts'
import { certificateSchema } from '../../primitives/certificate.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError, errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { openDatabase } from '../../state/db/database.ts'
import { createLedgerFrom } from '../../state/ledger/create.ts'
import { openLedger } from '../../state/ledger/open.ts'
import type { LedgerCollaborators } from '../../state/ledger/options.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import type { LedgerOrigin } from '../../state/ledger/create.ts'
import type { Entry, HardState, StoredAttestation, StoredCertificate } from '../../state/ledger/record.ts'
import { NO_HASH } from '../../state/ledger/record.ts'
import { syncDirectory, writeWhole } from '../../host/durable-file.ts'
import { readStored } from '../../state/snapshot/files.ts'
import { SnapshotFolder } from '../../state/snapshot/folder.ts'
import { readManifest } from '../../state/snapshot/format.ts'
import type { ReadManifest } from '../../state/snapshot/format.ts'
import { SnapshotInstall } from '../../state/snapshot/install.ts'
import { STAGED, commitJoin, completeJoin, discardJoin, joinFolder } from '../snapshot/install.ts'
import { isDamage } from '../../state/db/errors.ts'
import { fetchParts } from './snapshot-fetch.ts'
import type { FetchPorts } from './snapshot-fetch.ts'
import { chooseSnapshot } from './snapshot-offers.ts'
import type { ChosenSnapshot, OfferPorts } from './snapshot-offers.ts'
import { openWorldState } from '../../state/world/world-state.ts'
import { finishRestoredState, snapshotBlock } from '../snapshot/restore.ts'

export interface JoinPorts extends Omit<OfferPorts, 'signal'>, Pick<FetchPorts, 'onProgress'> {
  readonly dataDir: string
  readonly lifetimeMsMax: number
  readonly segmentBytes: number
  /** So many blocks of this node, or more, may be kept nowhere else: they stay beside the new ledger. */
  readonly keepsFrom: number
  readonly ledger: Omit<LedgerCollaborators, 'failed' | 'damaged'>
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** What a node has promised, and how far its log goes: none of it may be lost when its ledger is replaced. */
export interface OwnPast { readonly hardState: HardState; readonly attestation: StoredAttestation | undefined; readonly bootCounter: number; readonly lastIndex: number; readonly height: number; readonly term: (index: number) => number | undefined }

/**
 * Brings a node to the newest snapshot that its members offer, in place of a longer replay: fetches, proves, builds beside what there is, and only then puts it in place. Goes on where a killed
 * attempt was. Resolves with the height, or undefined when nobody offers a snapshot above what this node has. Nothing of consensus runs meanwhile.
 * Throws SNAPSHOT_* when what was fetched does not hold together (then it is deleted), STATE_* when what was begun is damaged (likewise; `isDamage`), other STATE_* and LEDGER_* for the disk.
 */
export async function joinBySnapshot(ports: JoinPorts): Promise<number | undefined> {
  const { dataDir, chain, signal } = ports
  const past = await readPast(ports)
  const chosen = await chooseSnapshot(past.height, ports)
  if (chosen === undefined) return undefined
  const index = Number(chosen.read.manifest.index)
  if (past.lastIndex >= index && past.term(index) === chosen.read.header.term) throw new SteleError({ code: 'SNAPSHOT_NOT_NEEDED', message: 'the log holds the snapshot\'s block already', details: { index, lastIndex: past.lastIndex } })
  await prepareFolder(chosen, ports)
  try {
    await installParts(chosen, ports)
    signal.throwIfAborted()
    const world = openWorldState(await openDatabase(join(joinFolder(dataDir), STAGED.state)), { chain })
    await finishRestoredState(world, partsFolder(chosen, ports), chosen.read, ports.lifetimeMsMax).finally(() => world.close())
    await createOwnLedger(chosen, past, ports)
  } catch (error) {
    // Nothing is kept of a manifest that enough members vouch for and that does not hold together, of a state that an earlier try left damaged, and of what does not fit on the disk.
    const isFull = !(await ports.hasRoom(0))
    if (isFull || errorCode(error) === 'SNAPSHOT_INVALID' || isDamage(error)) await discardJoin(dataDir)
    if (!isFull) throw error
    ports.logger.warn({ code: errorCode(error) }, 'the disk became full while a snapshot was taken; what was there of it is deleted')
    return undefined
  }
  await commitJoin(dataDir, Number(chosen.read.manifest.height), past.height >= ports.keepsFrom)
  return completeJoin(dataDir)
}

/** The parts become a snapshot that this node can serve. */
function partsFolder({ read }: ChosenSnapshot, { dataDir, chain }: JoinPorts): string {
  return new SnapshotFolder(join(joinFolder(dataDir), STAGED.snapshots), chain).of(Number(read.manifest.height))
}

async function readPast({ dataDir, chain, segmentBytes, ledger }: JoinPorts): Promise<OwnPast> {
  const directory = join(dataDir, 'ledger')
  if (!existsSync(directory)) return { hardState: { term: 0, vote: 0, commit: 0 }, attestation: undefined, bootCounter: 0, lastIndex: 0, height: 0, term: () => undefined }
  const opened = await openLedger({ directory, chainId: chain, segmentBytes }, { ...ledger, failed: () => undefined })
  if (opened.status === 'repair') {
    await opened.repair.close()
    throw new SteleError({ code: 'LEDGER_DAMAGED', message: 'a damaged ledger is repaired before a snapshot takes its place' })
  }
  const past = pastOf(opened.ledger)
  await opened.ledger.close()
  return past
}

export function pastOf(own: Ledger): OwnPast {
  // Not copied: the terms of a long log are many millions.
  return { hardState: own.hardState(), attestation: own.lastAttestation(), bootCounter: own.recovered.bootCounter, lastIndex: own.lastIndex(), height: own.heightAt(own.hardState().commit), term: (index) => own.term(index) }
}

/** The block that a snapshot ends in, as the log has it, and what stands before it. */
export interface SnapshotEnd {
  readonly entry: Entry
  readonly previous: { readonly term: number; readonly noop: boolean; readonly parent: Uint8Array }
  readonly certificate: StoredCertificate
}

/** How a ledger begins that goes on behind a snapshot: with its last block, and with this node's own term, vote, attestation and count of starts. */
export function originAfter({ entry, previous, certificate }: SnapshotEnd, { hardState, attestation, bootCounter }: OwnPast): LedgerOrigin {
  const { index, height, term } = entry
  return {
    base: { index: index - 1, term: previous.term, height: height - 1, hash: previous.noop ? NO_HASH : previous.parent },
    hardState: hardState.term >= term ? { ...hardState, commit: index } : { term, vote: 0, commit: index }, attestation, bootCounter,
    entries: [entry], certificate,
  }
}

/** What was begun for this very snapshot is gone on with; anything else is deleted. */
async function prepareFolder(chosen: ChosenSnapshot, ports: JoinPorts): Promise<void> {
  const parts = partsFolder(chosen, ports)
  if (!(await isSame(join(parts, 'manifest'), chosen.read, ports.chain))) await discardJoin(ports.dataDir)
  await mkdir(parts, { recursive: true, mode: 0o700 })
  await writeWhole(join(parts, 'proof'), chosen.proofBytes)
  await writeWhole(join(parts, 'manifest'), chosen.read.bytes)
  await syncDirectory(parts)
}

async function isSame(path: string, read: ReadManifest, chain: Uint8Array): Promise<boolean> {
  if (!existsSync(path)) return false
  try {
    return equalBytes(readManifest(chain, await readStored(path)).id, read.id)
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    return false // Half of one, or one that a newer rule refuses.
  }
}

async function installParts(chosen: ChosenSnapshot, ports: JoinPorts): Promise<void> {
  const { read, nodes } = chosen
  const database = await openDatabase(join(joinFolder(ports.dataDir), STAGED.state))
  try {
    const install = await SnapshotInstall.open(database, read)
    await fetchParts(partsFolder(chosen, ports), read, install, { ...ports, nodes })
    await install.finish()
  } finally {
    await database.close()
  }
}

async function createOwnLedger(chosen: ChosenSnapshot, past: OwnPast, ports: JoinPorts): Promise<void> {
  const { read, proof: { finality } } = chosen
  const { dataDir, chain, segmentBytes, ledger } = ports
  const { manifest, header, block } = read
  const { data } = await snapshotBlock(partsFolder(chosen, ports), read)
  const [index, height] = [Number(manifest.index), Number(manifest.height)]
  const directory = join(joinFolder(dataDir), STAGED.ledger)
  await rm(directory, { recursive: true, force: true })
  const certificate = { height: Number(finality.certificate.content.height), bytes: encode(certificateSchema, finality.certificate) }
  const entry: Entry = { index, term: header.term, kind: manifest.change ? 'change' : 'normal', height, data, hash: block }
  await createLedgerFrom({ directory, chainId: chain, segmentBytes }, { ...ledger, failed: () => undefined }, originAfter({ entry, previous: { ...manifest.previous, parent: header.parent }, certificate }, past))
}
