/** Reads one page of a chart in an outage. The own node judges it, and the custodian gives its keys. */
import { toHex } from '../../primitives/bytes.ts'
import { WHOLE_CHART } from '../../primitives/calls/charts/chart-requests.ts'
import { judgedOutageRead, outageReadBytes, outageReadId } from '../../primitives/calls/outages.ts'
import type { OutageReadBody } from '../../primitives/calls/outages.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { RpcResult } from '../../primitives/rpc-types.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { openPageKeys, outageRequest, sealReadDetails } from '../../privacy/outage-messages.ts'
import { selectionHash, type PageKeys } from '../../privacy/outage-messages.ts'
import { openEntry } from '../../privacy/packs/pack-format.ts'
import { checkAuditors } from '../actions/request-access.ts'
import { signedOf } from '../charts/sources.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { bytesOf } from '../hex.ts'
import { invalidCall } from '../invalid.ts'
import { CiphertextCollection } from '../packs/collect-ciphertext.ts'
import type { Permit } from '../packs/collect-keys.ts'
import { buildRequest } from '../packs/decide-chart.ts'
import type { MissingEntry } from '../packs/gaps.ts'
import type { OnAccounts } from '../packs/next-volume.ts'
import type { OpenedEntry, OpenedPage, OpenOptions } from '../packs/open-entries.ts'
import type { ChartDecision, ChartRequestInput } from '../packs/request-types.ts'
import type { OutageReading } from './marks.ts'

/** A request that is sent twice is refused the second time, so it is never retried. */
const CALL = { timeoutMs: 20_000, retries: 0 } as const

type Listed = RpcResult<'outage_read'>['entries']

/** Decrypts a page. With `partial`, packs whose keys or ciphertext the hospital lacks are `missing`. */
async function openPage(
  client: Client,
  permit: Permit,
  { keys, listed }: { readonly keys: PageKeys; readonly listed: Listed },
  { partial = false, ...options }: OpenOptions,
): Promise<OpenedPage> {
  const ciphertext = new CiphertextCollection(permit)
  const failure = await ciphertext.collect(client, signedOf(options)).catch((error: unknown) => {
    if (!partial || options.signal?.aborted === true || !(error instanceof SteleError)) throw error
    return error
  })
  const entries: OpenedEntry[] = []
  const missing: MissingEntry[] = []
  let end = 0
  for (const [p, { pack, slots }] of permit.opened.packs.entries()) {
    const served = ciphertext.packs[p]
    const packKeys = keys[p]
    end += slots.length
    try {
      if (served === undefined) throw failure
      if (!packKeys)
        throw clientError('CLIENT_KEY_NOT_RELEASED', { details: { pack: toHex(pack) } })
      const opened = served.map((entry, i): OpenedEntry => {
        const key = packKeys[i]!
        const { record, version } = entry
        const content = openEntry(pack, entry, permit.part, key)
        return { record, version, pack, slot: slots[i]!, key, ...content }
      })
      entries.push(...opened)
    } catch (error) {
      const code = errorCode(error)
      if (!partial || code === undefined) throw error
      for (const { record, version } of listed.slice(end - slots.length, end))
        missing.push({ record: bytesOf('record', record, 32), version, code })
    }
  }
  return { entries, faults: [], ...(missing.length > 0 && { missing }) }
}

/** Returns a denial too. Throws `OUTAGE_READ_REFUSED` for what an outage does not allow. */
export async function readPage(
  { operatorSealKey }: OutageReading,
  client: Client,
  input: ChartRequestInput,
  options: SignedOptions,
  onAccounts?: OnAccounts,
): Promise<ChartDecision> {
  checkAuditors(input)
  if (input.localPurpose) throw invalidCall('localPurpose', 'must be absent in an outage')
  const chain = client.chain.id
  const { id: requester, signer } = client.signer(options.account)
  const { args, readerKeys, salt } = buildRequest(client, input)
  const { selection, localPurpose, ...asked } = args
  const page = { selection, version: input.version ?? 0 }
  const body: OutageReadBody = {
    ...asked,
    reader: requester,
    signer: ed25519KeyId(signer.publicKey),
    timeMs: BigInt(client.nowMs()),
    selectionHash: selectionHash(page),
  }
  const read = { body, signature: signer.sign(outageReadBytes(chain, body)) }
  const content = { salt, details: input.details, auditors: [...(input.auditors ?? [])] }
  const details = await sealReadDetails(chain, body, content, operatorSealKey)
  const params = { request: toHex(encode(outageRequest, { read, page, details })) }
  const answer = await client.callSigned('outage_read', params, { ...signedOf(options), ...CALL })
  onAccounts?.(answer.merged?.map((id) => bytesOf('merged', id, 32)) ?? [body.subject])

  const { grant, readAtMs, sinceMs } = decode(judgedOutageRead, bytesOf('judged', answer.judged))
  const keys = await openPageKeys(chain, body, bytesOf('keys', answer.keys), readerKeys.secretKey)
  const request = outageReadId(chain, body)
  const { part, capacity, ...decided } = asked
  const { bases = [], packs = [], more = false } = grant ?? {}
  const opened = { request, capacity, localPurpose, bases, recipients: [], packs, more }
  const last = more ? packs.at(-1) : undefined
  const released = { keys, listed: answer.entries }
  return {
    request,
    decision: {
      ...decided,
      request,
      requester,
      record: WHOLE_CHART,
      version: 0,
      sections: part === 'body' ? [0, 1] : [0],
      decision: grant === null ? 'deny' : 'permit',
      basis: bases[0] ?? request,
      // Nothing may be kept under it.
      until: readAtMs,
    },
    receipt: { id: request, height: 0, events: [] },
    readerKeys,
    opened,
    next: last ? { pack: last.pack, slot: last.slots.at(-1)! } : null,
    outage: {
      sinceMs: Number(sinceMs),
      timesMs: answer.entries.map(({ timeMs }) => timeMs),
      open: (opening) => openPage(client, { opened, part, readerKeys }, released, opening),
    },
  }
}
