/** Serves a patient's audit trail as FHIR AuditEvent. */
import { keysFromSeeds } from '../../../client/account.ts'
import { getAuditors, setAuditors } from '../../../client/actions/audit/auditors.ts'
import { streamAudit } from '../../../client/actions/audit/stream-audit.ts'
import { auditEventOf, type AuditEvent } from '../../../client/audit/audit-event.ts'
import type { Client } from '../../../client/create-client.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import type { GatewayContext } from '../../core/context.ts'
import { NO_PATIENTS } from '../../core/lifetime.ts'
import { requireNetworkFor } from '../../core/outage-rules.ts'
import { rethrowUnlessNotFound } from './consents.ts'
import { requestConsentOrAuditAccess } from './oversight.ts'
import type { RequestReading } from './reading.ts'
import { fromLedger, type Served } from './served.ts'

export const AUDIT_EVENTS_MAX = 10_000
export const AUDIT_ROLE = 'privacy-officer'

/**
 * Returns a client for the gateway's auditor account, which it enrols if necessary. Nodes show a
 * trail only to auditor accounts. The gateway remembers the account, so that it needs the custodian
 * only once.
 */
function connectAsAuditor(context: GatewayContext): Promise<Client> {
  return context.locks.run('auditor', async () => {
    const keys = keysFromSeeds(context.secret('auditor sign'), context.secret('auditor seal'))
    const signKey = ed25519KeyId(keys.signer.publicKey)
    const card = { signKey, sealKey: keys.sealKeys.publicKey, tagKey: new Uint8Array(32) }
    const accounts = await context.store<string>('auditor', NO_PATIENTS)
    let id = await accounts.get(toHex(signKey))
    if (id === undefined) {
      id = toHex((await enrol(context.institution, 'auditor', card)).account)
      await accounts.put(toHex(signKey), id)
    }
    const account = fromHex(id)
    // Enrolment adds the account to the auditors for whom readers encrypt their stated reasons. A
    // server's key must not open those, so the account is taken off that list.
    const { client, member } = context.institution
    const listed = await getAuditors(client, member)
    const others = listed.filter((each) => !equalBytes(each, account))
    if (others.length < listed.length) await setAuditors(client, others)
    return context.clientOf({ id: account, ...keys })
  })
}

/** Reads the audit trail of one of this institution's patients, newest first. */
export async function readAuditEvents(
  reading: RequestReading,
  subject: Uint8Array,
): Promise<Served[]> {
  const { context, caller } = reading
  requireNetworkFor(context, 'an audit trail')
  const { role, readBack } = caller.grant.profile
  if (role !== AUDIT_ROLE && !readBack) {
    reading.warn('suppressed', `audit trails need \`readBack\` or the role ${AUDIT_ROLE}`)
    return []
  }
  // This may fail, and the patient's trail must then not say that it was read.
  const auditor = await connectAsAuditor(context)
  if (!(await requestConsentOrAuditAccess(reading, subject, 'AuditEvent'))) return []
  const events: Served[] = []
  /** Adds an event to `events`, with its first entity pointing at the Patient. `timeMs` is its `_lastUpdated`. */
  function addEvent(event: AuditEvent, timeMs = Date.parse(event['recorded'] as string)): void {
    const [patient, ...others] = event['entity'] as { readonly what: object }[]
    const what = { ...patient!.what, reference: `Patient/${toHex(subject)}` }
    const json = { ...event, entity: [{ ...patient, what }, ...others] }
    events.push(fromLedger(json, { subject, id: fromHex(event.id), version: 1, timeMs }))
  }
  // The entry above names the caller. One more would only name the gateway's own account.
  const entries = streamAudit(auditor, {
    subject,
    signal: context.signal,
    onWarning: ({ kind, completeFromMs }) => {
      const before = completeFromMs ? ` before ${new Date(completeFromMs).toISOString()}` : ''
      reading.warn('incomplete', `a node's list of the trail: ${kind}${before}`)
    },
    onGap: () => reading.warn('incomplete', 'a lookup failed, so some events say less'),
    // Only the privacy officer sees merges: the patient may have withheld the other account from a
    // client that merely has `readBack`.
    onMerge: role === AUDIT_ROLE ? addEvent : undefined,
  })
  const collect = async (): Promise<void> => {
    for await (const entry of entries) {
      if (events.length === AUDIT_EVENTS_MAX)
        return reading.warn(
          'too-costly',
          `only the newest ${AUDIT_EVENTS_MAX} events were searched`,
        )
      // A client that polls by `_lastUpdated` must also get a read that is reported after an outage.
      addEvent(auditEventOf(entry), entry.outage?.reportedMs)
    }
  }
  await collect().catch(rethrowUnlessNotFound)
  return events
}
