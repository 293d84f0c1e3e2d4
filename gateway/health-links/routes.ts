/** The methods with which this institution's patients manage their SMART Health Links. */
import { Type } from 'typebox'
import { HEALTH_LINK_LIMITS as LIMITS } from '../../client/health-links/types.ts'
import { catchUp } from '../../client/proven-rows.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { resumptionsOf } from '../../contracts/identity/resumptions.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import { mergedLogs } from '../../institution/charts/merged-charts.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { actorOf, type Actor } from '../core/acting.ts'
import type { PortalApi } from '../core/api.ts'
import type { GatewayContext } from '../core/context.ts'
import { closedAmong } from '../core/contract-calls.ts'
import { BY_ACCOUNT } from '../core/lifetime.ts'
import { badRequest, forbidden } from '../core/refusal.ts'
import { CLOSED, hex32, nothing } from '../core/schemas.ts'
import type { Signer } from '../core/signatures.ts'
import { NetworkMarks } from '../rollback/network-marks.ts'
import { HealthLinks, LIST_BYTES_MAX, plainPasscode, type LinkStanding } from './links.ts'
import { serveManifests } from './manifest.ts'

const SWEEP_PAUSE_MS = 3_600_000
const FILE_BYTES_MAX = LIMITS.lengthMax + 2048

const newLink = Type.Object(
  {
    // A compact JWE without an encrypted key: five parts, of which the second is empty.
    file: Type.String({ pattern: '^[\\w-]+\\.(\\.[\\w-]+){3}$', maxLength: LIMITS.lengthMax }),
    salt: hex32,
    passcode: Type.String({ maxLength: LIMITS.passcodeMax }),
    validMs: Type.Integer({ minimum: 1, maximum: LIMITS.validMsMax }),
  },
  CLOSED,
)
const byId = Type.Object({ id: Type.String({ maxLength: 43 }) }, CLOSED)

function requireOwnPatient(signer: Signer): Actor {
  if (signer.isOwn && signer.kind === 'patient') return actorOf(signer)
  throw forbidden('this institution keeps links only for its own patients')
}

/** Reads the account's keys and chart logs. One that is suspended, erased or being erased has none. */
async function readLinkStanding(context: GatewayContext, account: string): Promise<LinkStanding> {
  const { institution, signal } = context
  await catchUp(institution.client, { signal })
  const [{ found, resumptions }, closed] = await Promise.all([
    remoteState(institution.client, 'linearizable', { signal }).read((reader) => ({
      found: reader.get(accounts, fromHex(account)),
      resumptions: resumptionsOf(reader, fromHex(account)),
    })),
    closedAmong(context, [account]),
  ])
  if (found === undefined || found.suspended || closed.size > 0)
    return { keys: [], resumptions, logs: [] }
  const readOptions = { client: institution.client, signal }
  const logs =
    (await mergedLogs(readOptions, fromHex(account)).catch(rethrowUnlessBeforeUpgrade)) ?? []
  return { keys: found.signKeys.map(({ key }) => toHex(key)), resumptions, logs }
}

export async function serveHealthLinks(api: PortalApi, context: GatewayContext): Promise<void> {
  const links = new HealthLinks({
    lists: await context.store('health-links', {
      bytesMax: LIST_BYTES_MAX,
      patientsOf: BY_ACCOUNT,
    }),
    files: await context.store('health-link-files', {
      bytesMax: FILE_BYTES_MAX,
      patientsOf: ({ account }) => [account],
    }),
    marks: context.service(NetworkMarks),
    standingOf: (account) => readLinkStanding(context, account),
    nowMs: Date.now,
  })
  context.every('dropping health links that have ended', SWEEP_PAUSE_MS, () =>
    links.sweep(context.signal),
  )
  serveManifests(api.app, links, context.config.portal!.url)

  api.signed(
    'healthLink_create',
    newLink,
    async (link, signer) => {
      if (plainPasscode(link.passcode).length < LIMITS.passcodeMin)
        throw badRequest(`the passcode needs at least ${LIMITS.passcodeMin} characters`)
      return links.create(requireOwnPatient(signer), link)
    },
    { bodyBytesMax: FILE_BYTES_MAX, perMinute: 120 },
  )
  api.signed('healthLink_list', nothing, async (_, signer) => ({
    links: await links.list(requireOwnPatient(signer).account),
  }))
  api.signed('healthLink_revoke', byId, async ({ id }, signer) => {
    await links.revoke(requireOwnPatient(signer).account, id)
    return {}
  })
}
