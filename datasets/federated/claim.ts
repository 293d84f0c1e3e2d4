import { setTimeout as sleep } from 'node:timers/promises'
import { sendAndWait } from '../../client/actions/index.ts'
import type { Client } from '../../client/create-client.ts'
import { figuresOf, makeDocument } from '../../contracts/anonymization/document.ts'
import { mixedSeed, openSecret, secretsRoot } from '../../contracts/anonymization/draw-secrets.ts'
import { releaseHash } from '../../contracts/anonymization/kernel/index.ts'
import type { Release } from '../../contracts/anonymization/kernel/index.ts'
import { drawRows, openRows } from '../../contracts/anonymization/openings.ts'
import type { Openings } from '../../contracts/anonymization/openings.ts'
import { computeRelease, tableOfRows } from '../../contracts/anonymization/originals.ts'
import type { RowsFile } from '../../contracts/anonymization/originals.ts'
import { mayBeReleased } from '../../contracts/anonymization/person-consent.ts'
import type { DefinitionForm } from '../../contracts/anonymization/release-format.ts'
import { challenges, datasetVersions, releases } from '../../contracts/anonymization/tables.ts'
import { consents } from '../../contracts/consent/tables.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { committedRows, committedSelections } from './committed.ts'
import { prefetchDirectives } from './prefetch-directives.ts'
import { remoteState } from '../remote-state.ts'
import type { RemoteState } from '../remote-state.ts'
import { refuseHiddenBreaches } from './row-spellings.ts'
import type { SelectionFile } from './selection.ts'
import { openRequest, useNow } from './steps.ts'
import type { OpenRequest } from './steps.ts'

const differs = (message: string, rule: string): SteleError => new SteleError({ code: 'DATASET_DIFFERS', message, details: { rule } })

/** What a release is made from: the contributors' rows, or, where no row leaves its institution, what they computed together. */
export type Origin = { readonly rows: readonly RowsFile[] } | { readonly joint: Release }
export interface MadeRelease { readonly id: Uint8Array; readonly release: Release; readonly document: Uint8Array; readonly height: number }

const ATTEMPTS = 50
const ATTEMPT_MS = 100

/**
 * Computes the release over the contributors' selections, after looking at every consent again, and claims it on the ledger. `beforeSend` gets what has to be on disk
 * first: a claim without its document could never be checked. Throws `DATASET_CONSENT_ENDED`, `DATASET_DIFFERS`, `ANONYMIZATION_*`, CLIENT_*.
 */
export async function claimRelease(client: Client, form: DefinitionForm, files: readonly SelectionFile[], origin: Origin, beforeSend: (release: Release, document: Uint8Array) => Promise<void>): Promise<MadeRelease> {
  const [first] = files
  if (first === undefined) throw differs('there is no selection', 'the selections of every contributor')
  const { state, open, readAtHeight } = await openSelected(client, form, files)
  if ('joint' in origin !== (open.terms.mode === 'joint')) throw differs('the data set is released in another mode', `mode ${open.terms.mode}`)
  // The members would refuse what is made of other files, and name the author.
  const selections = await committedSelections(state, first.request, files)
  await checkConsents(client, state, open, selections, readAtHeight)
  const rows = 'joint' in origin ? [] : await committedRows(state, first.request, origin.rows)
  const { release, places } = 'joint' in origin ? { release: origin.joint, places: undefined } : releaseOfRows(open, rows)
  refuseHiddenBreaches(release, open.definition)
  const secrets = places === undefined ? undefined : secretsRoot(rows, readAtHeight)
  const document = makeDocument({ request: first.request, definition: open.stored, release, selections, places, secrets })
  await beforeSend(release, document.bytes)
  const { id, height } = await sendAndWait(client, { contract: 'anonymization', call: 'release', args: { request: first.request, release: fromHex(releaseHash(release)), document: document.hash, readAtHeight, figures: figuresOf(release) } })
  return { id, release, document: document.bytes, height }
}

/**
 * The request as it is once all these selections stand in the state of the node that is asked. Other institutions' selections may be final elsewhere and not here yet: consents must be read no
 * earlier than the last of them. After `ATTEMPTS` it shows whose is missing.
 */
async function openSelected(client: Client, form: DefinitionForm, selections: readonly SelectionFile[]): Promise<{ readonly state: RemoteState; readonly open: OpenRequest; readonly readAtHeight: bigint }> {
  for (let attempt = 1; ; attempt++) {
    const state = remoteState(client)
    const open = await openRequest(state, selections[0]!.request, form)
    const { readAtHeight } = await useNow(client, open, 0)
    const isThere = readAtHeight >= open.asked.lastSelection && selections.every(({ member }) => open.asked.contributors.includes(member))
    if (isThere || attempt >= ATTEMPTS) return { state, open, readAtHeight }
    await sleep(ATTEMPT_MS)
  }
}

async function checkConsents(client: Client, state: RemoteState, open: OpenRequest, selections: readonly SelectionFile[], readAtHeight: bigint): Promise<void> {
  await state.prefetch(selections.flatMap(({ persons }) => persons.flatMap(({ account, consent }) => [accounts.keyOf(account), consents.keyOf(consent)])))
  await prefetchDirectives(state, selections.flatMap(({ persons }) => persons))
  for (const { member, persons } of selections) {
    const use = { ...(await useNow(client, open, member)), readAtHeight }
    for (const [at, person] of persons.entries()) if (!(await state.read((reader) => mayBeReleased(reader, person, use)))) throw new SteleError({ code: 'DATASET_CONSENT_ENDED', message: 'a selected person has withdrawn consent; make a new request and select again', details: { member, person: at + 1 } })
  }
}

/** The release, and where rows are opened on demand, their places in it. */
function releaseOfRows({ definition, terms }: OpenRequest, files: readonly RowsFile[]): { readonly release: Release; readonly places: readonly number[] | undefined } {
  const table = tableOfRows(files)
  if (table === undefined) throw differs('the rows have different columns', 'equal columns')
  let places: readonly number[] | undefined
  const { release } = computeRelease(table, definition, terms.openings === 0 ? {} : { onPlaced: (found) => { places = [...found] } })
  return { release, places }
}

/** Opens to one member the rows that its challenge decides. Throws `DATASET_NOT_FOUND`, `DATASET_DIFFERS`. */
export async function openToChallenger(client: Client, id: Uint8Array, member: number, rows: readonly RowsFile[]): Promise<Openings> {
  const state = remoteState(client)
  const found = await state.soon((reader) => {
    const [claimed, challenge] = [reader.get(releases, id), reader.get(challenges, id, member)]
    return claimed && challenge && { claimed, challenge, terms: reader.get(datasetVersions, claimed.dataset, claimed.version)! }
  })
  if (found === undefined) throw new SteleError({ code: 'DATASET_NOT_FOUND', message: 'that member has no challenge of this release on the ledger', details: { release: toHex(id), member }, retryable: true })
  const sealed = await committedRows(state, found.claimed.request, rows)
  const secret = openSecret(sealed, found.claimed.readAtHeight, member)
  const places = drawRows(mixedSeed(found.challenge.seed, secret), id, sealed.map((file) => ({ member: file.member, rows: file.rows.length })), found.terms.openings)
  return { release: id, member, columns: sealed[0]!.columns, secret, rows: openRows(sealed, places) }
}

