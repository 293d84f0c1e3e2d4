/** The portal API's methods for clinical trials, and who may call each. */
import { Type, type Static, type TProperties, type TObject } from 'typebox'
import { mayAskForAccess } from '../../../client/portal/access-request-terms.ts'
import { isTrialResearcher, type TrialDetails } from '../client/types.ts'
import { formSchema, outcomesSchema, protocolSchema, windowSchema } from '../interop/schema.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { TRIAL_LIMITS } from '../../../primitives/calls/trials.ts'
import { requireLicence } from '../../../gateway/auth/standing.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { MethodOptions, PortalApi } from '../../../gateway/core/api.ts'
import { CLOSED, hex32 } from '../../../gateway/core/schemas.ts'
import type { Signer } from '../../../gateway/core/signatures.ts'
import { forbidden } from '../../../gateway/core/refusal.ts'
import { Catalogue, newestDocument, reasonSchema, summaryOf } from './catalogue.ts'
import { enter, openEntries } from './entries.ts'
import { Participants } from './participants.ts'
import { dataOf, OPENINGS_AT_ONCE, reportOn } from './report.ts'
import { SiteStore, ENTRY_BYTES_MAX, valuesSchema, visitSchema } from './site-store.ts'
import { Sponsor } from './sponsor.ts'
import { readForms } from './stored-forms.ts'

const SWEEP_PAUSE_MS = 10 * 60_000

const AUDIENCES = {
  "this institution's researchers": (who: Signer) => who.isOwn && isTrialResearcher(who),
  "this institution's researchers and clinicians": (who: Signer) =>
    who.isOwn && (isTrialResearcher(who) || mayAskForAccess(who)),
  "this institution's patients": (who: Signer) => who.isOwn && who.kind === 'patient',
  institutions: (who: Signer) => who.kind === 'institution',
} as const

const name = Type.String({ minLength: 1, maxLength: 256 })
const terms = {
  protocol: protocolSchema,
  sites: Type.Optional(Type.Array(name, { minItems: 1, maxItems: TRIAL_LIMITS.sitesMax })),
  windowDays: Type.Optional(windowSchema),
}

export function serveTrials(api: PortalApi, context: GatewayContext): void {
  const methodFor =
    (audience: keyof typeof AUDIENCES) =>
    <P extends TProperties>(
      method: string,
      fields: P,
      answer: (params: Static<TObject<P>>, signer: Signer, auth: string) => Promise<object | void>,
      options?: MethodOptions,
    ): void =>
      api.open(
        method,
        Type.Object(fields, CLOSED),
        async (params, request) => {
          const signer = await api.signerOf(request, method, params)
          if (!AUDIENCES[audience](signer)) throw forbidden(`only ${audience} may do that`)
          return (await answer(params, signer, String(request.headers['stele-auth']))) ?? {}
        },
        options,
      )
  const catalogue = context.service(Catalogue)
  const sponsor = context.service(Sponsor)
  const participants = context.service(Participants)
  context.every('sending withdrawals', SWEEP_PAUSE_MS, () => participants.sendWithdrawals())
  context.keepSwept(context.service(SiteStore).entries())

  const research = methodFor("this institution's researchers")
  research('trial_register', terms, (params) => sponsor.register(params))
  research('trial_amend', { trial: name, change: reasonSchema, ...terms }, (params) =>
    sponsor.amend(params.trial, params),
  )
  research('trial_lock', { trial: name }, ({ trial }) => sponsor.lock(trial))
  const reported = { trial: name, outcomes: outcomesSchema, nct: Type.Optional(name) }
  research('trial_results', reported, ({ trial, outcomes, nct }) =>
    sponsor.results(trial, outcomes, nct),
  )
  research('trial_report', { trial: name }, async ({ trial }) =>
    reportOn(context, await catalogue.find(trial)),
  )
  research('trial_data', { trial: name }, async ({ trial }) =>
    dataOf(context, await catalogue.find(trial)),
  )

  const staff = methodFor("this institution's researchers and clinicians")
  staff('trial_list', {}, async () => ({ trials: (await catalogue.list()).map(summaryOf) }))
  staff('trial_show', { trial: name }, async (params, { account }): Promise<TrialDetails> => {
    const trial = await catalogue.find(params.trial)
    const versions = trial.versions.map(({ timeMs, document }, at) => ({
      version: at + 1,
      timeMs: Number(timeMs),
      change: document?.change ?? null,
    }))
    const protocol = newestDocument(trial)?.protocol ?? null
    const atSite = await participants.atSite(trial, toHex(account))
    return { ...summaryOf(trial), protocol, versions, ...atSite }
  })
  staff('trial_invite', { trial: name, patient: name }, ({ trial, patient }, { account }) =>
    participants.invite(trial, patient, toHex(account)),
  )
  const whose = { trial: name, patient: Type.Union([name, Type.Integer({ minimum: 1 })]) }
  staff('trial_forms', whose, async (params, who) => {
    if (!isTrialResearcher(who)) await requireLicence(context, who.account)
    return readForms(context, params, toHex(who.account))
  })
  const after = Type.Optional(Type.Integer({ minimum: 0 }))
  const entry = { form: formSchema, visitMs: visitSchema, values: valuesSchema }
  staff(
    'trial_entry',
    { ...whose, ...entry, reason: Type.Optional(reasonSchema), after },
    (params, { account }) => enter(context, params, toHex(account)),
    { bodyBytesMax: ENTRY_BYTES_MAX },
  )

  const patient = methodFor("this institution's patients")
  patient('trial_own', {}, async (_, { account }) => ({
    trials: await participants.ownTrials(toHex(account)),
  }))
  const consent = { trial: hex32, version: Type.Integer(), protocol: hex32 }
  patient('trial_consent', consent, (params, { account }, auth) =>
    participants.consent(toHex(account), params, auth),
  )
  patient('trial_leave', { trial: hex32 }, ({ trial }, { account }, auth) =>
    participants.leave(toHex(account), trial, auth),
  )

  const gateway = methodFor('institutions')
  gateway('trial_document', { trial: hex32, hash: hex32 }, ({ trial, hash }, { member }) =>
    catalogue.produce(trial, hash, member),
  )
  const wanted = { trial: hex32, commitments: Type.Array(hex32, { maxItems: OPENINGS_AT_ONCE }) }
  gateway('trial_openings', wanted, async ({ trial: id, commitments }, { member }) => {
    const trial = await catalogue.proven(fromHex(id), member)
    return { openings: await openEntries(context, trial, { commitments, member }) }
  })
}
