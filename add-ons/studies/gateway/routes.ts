/** The API of studies, for researchers, stewards, patients and the other members' gateways. */
import { createHash } from 'node:crypto'
import { Type, type Static, type TSchema } from 'typebox'
import { STUDY_FILE_CHARACTERS_MAX } from '../client/studies.ts'
import type { StudyFile } from '../client/study-types.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { address, explain } from '../../coin/gateway/routes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import type { MethodOptions, PortalApi } from '../../../gateway/core/api.ts'
import { CLOSED, hex, hex32, nothing } from '../../../gateway/core/schemas.ts'
import { requireRole, type Signer } from '../../../gateway/core/signatures.ts'
import { readSignedBody, signedParamsOf } from '../../../gateway/core/signed-body.ts'
import { forbidden } from '../../../gateway/core/refusal.ts'
import { addToLog } from '../../../gateway/core/request-log.ts'
import { requireSteward } from '../../../gateway/core/staff-methods.ts'
import { Jobs } from './jobs.ts'
import { STEP_BYTES_MAX, STEP_METHOD, STEPS, type Step } from './steps.ts'
import {
  lockedRewards,
  modelValues,
  requestedStudies,
  studyFiles,
  studyRows,
  toBase64,
  valuesIn,
} from './stores.ts'

type Methods = typeof import('./methods.ts')
const load = (): Promise<Methods> => import('./methods.ts')

const REDEMPTIONS_PER_MINUTE = 120
/** A study file, with room for the escapes of JSON. */
const STUDY_BODY_BYTES_MAX = 2 * STUDY_FILE_CHARACTERS_MAX
const SWEEP_PAUSE_MS = 3_600_000
const study = Type.String({ minLength: 1, maxLength: 64 })
const named = Type.Object({ study }, CLOSED)

function requireResearcher(signer: Signer): void {
  if (signer.kind === 'institution') throw forbidden('a person must request a study')
  requireRole(signer, ['researcher', 'public-health-officer'])
}

function requirePatient({ kind, isOwn }: Signer): void {
  if (kind !== 'patient' || !isOwn) throw forbidden("only this institution's patients may do that")
}

const encoded = (files: readonly StudyFile[]): object => ({
  files: files.map(({ name, bytes }) => ({ name, base64: toBase64(bytes) })),
})

const methodsOf =
  (api: PortalApi, admit: (signer: Signer) => void | Promise<void>, options?: MethodOptions) =>
  <S extends TSchema>(
    method: string,
    schema: S,
    answer: (methods: Methods, params: Static<S>, signer: Signer) => Promise<object>,
  ): void =>
    api.signed(
      method,
      schema,
      async (params, signer) => {
        await admit(signer)
        const methods = await load()
        try {
          return await answer(methods, params, signer)
        } catch (error) {
          throw methods.asRefusal(error)
        }
      },
      options,
    )

export async function serveStudies(api: PortalApi, context: GatewayContext): Promise<void> {
  serveResearchers(api, context)
  serveStewards(api, context)
  servePatients(api, context)
  serveRewards(api, context)
  await serveMembers(api, context)
  context.spawn('resuming studies', async () => {
    for (const each of await valuesIn(requestedStudies(context))) {
      if (each.run !== undefined && each.end === undefined)
        context.service((await load()).Coordinator).start(each)
    }
  })
  context.keepSwept(
    studyRows(context),
    modelValues(context),
    studyFiles(context, 'cases'),
    studyFiles(context, 'optOuts'),
  )
}

function serveResearchers(api: PortalApi, context: GatewayContext): void {
  const bodyBytesMax = STUDY_BODY_BYTES_MAX
  const method = methodsOf(api, requireResearcher, { openTo: 'anonymous', bodyBytesMax })
  const namedMethod = methodsOf(api, requireResearcher, { bodyBytesMax })
  const text = Type.String({ maxLength: STUDY_FILE_CHARACTERS_MAX })
  const asked = Type.Object(
    { text, again: Type.Optional(Type.Boolean()), salt: Type.Optional(hex32) },
    CLOSED,
  )
  const check = async (params: {
    readonly text: string
    readonly named?: boolean
  }): Promise<object> => {
    const methods = await load()
    try {
      return methods.checkFile(context, params.text, params.named !== true)
    } catch (error) {
      throw methods.asRefusal(error)
    }
  }
  const file = Type.Object({ text }, CLOSED)
  const checked = Type.Object({ text, named: Type.Optional(Type.Boolean()) }, CLOSED)
  api.open('study_check', checked, check, { perMinute: 60, bodyBytesMax })
  namedMethod('study_count', file, (m, params, signer) => {
    const job = createHash('sha256').update(signer.account).update(params.text).digest('hex')
    return context
      .service(Jobs)
      .join(`count ${job}`, () => m.countCohort(context, signer, params.text))
  })
  method('study_prepare', asked, (m, params, signer) => m.prepare(context, signer, params))
  const started = Type.Object({ study: hex32, request: hex32 }, CLOSED)
  method('study_start', started, (m, params, signer) => m.start(context, signer, params))
  method('study_list', nothing, async (m, _params, signer) => {
    const own = await m.ownStudies(context, signer)
    return { items: own.map((each) => context.service(m.Coordinator).statusOf(each)) }
  })
  method('study_status', named, async (m, params, signer) =>
    context.service(m.Coordinator).statusOf(await m.ownStudy(context, signer, params.study)),
  )
  method('study_cancel', named, async (m, params, signer) =>
    m.cancel(context, await m.ownStudy(context, signer, params.study)),
  )
  const format = Type.Enum(['csv', 'parquet'])
  const table = Type.Optional(Type.Integer({ minimum: 1 }))
  method(
    'study_fetch',
    Type.Object({ study, format, table }, CLOSED),
    async (m, params, signer) => {
      const own = await m.ownStudy(context, signer, params.study)
      return encoded(
        await m.resultFiles(context, context.service(m.Coordinator).statusOf(own), params),
      )
    },
  )
}

function serveStewards(api: PortalApi, context: GatewayContext): void {
  const method = methodsOf(api, (signer) => requireSteward(context, signer))
  method('study_offers', nothing, async (m) => ({
    items: (await m.listOffers(context)).map((each) => m.viewOf(context, each)),
  }))
  method('study_offer', named, async (m, params) =>
    m.viewOf(context, m.pickOffer(await m.listOffers(context), params.study)),
  )
  method('study_risk', named, async (m, params, signer) => {
    const offered = m.pickOffer(await m.listOffers(context), params.study)
    addToLog(signer, { study: offered.id })
    return context.service(Jobs).join(`risk ${offered.id}`, () => m.assessRisk(context, offered))
  })
  const decision = Type.Object({ study, approve: Type.Boolean() }, CLOSED)
  method('study_decide', decision, async (m, { study: wanted, approve }, signer) => {
    const { id } = m.pickOffer(await m.listOffers(context), wanted)
    addToLog(signer, { study: id, approve })
    return m.decide(context, id, approve)
  })
  method('study_export', nothing, async (m) => encoded(await m.exportTables(context)))
}

function servePatients(api: PortalApi, context: GatewayContext): void {
  const method = methodsOf(api, requirePatient)
  method('study_mine', nothing, async (m, _params, { account }) => ({
    items: await m.studiesOfPatient(context, toHex(account)),
  }))
  const choice = Type.Object(
    { study: hex32, optOut: Type.Boolean(), early: Type.Optional(Type.Boolean()) },
    CLOSED,
  )
  method('study_optOut', choice, (m, params, { account }) =>
    m.setOptOut(context, toHex(account), params),
  )
}

function serveRewards(api: PortalApi, context: GatewayContext): void {
  const vouchers = () => import('./vouchers.ts')
  api.signed('coin_vouchers', nothing, async (_params, signer) => {
    requirePatient(signer)
    return { items: await (await vouchers()).vouchersOf(context, signer.account) }
  })
  api.open(
    'coin_redeem',
    Type.Object({ code: hex(64), address }, CLOSED),
    async (params) => (await vouchers()).redeem(context, params).catch(explain),
    { perMinute: REDEMPTIONS_PER_MINUTE },
  )

  context.every('taking back the rewards of expired requests', SWEEP_PAUSE_MS, async () => {
    for await (const [request, { untilMs }] of (await lockedRewards(context)).entries())
      if (untilMs < Date.now()) await (await import('./rewards.ts')).settleReward(context, request)
  })
}

async function serveMembers(api: PortalApi, context: GatewayContext): Promise<void> {
  const size = Type.Integer({ minimum: 0, maximum: STEP_BYTES_MAX })
  const step = Type.Enum(Object.keys(STEPS) as Step[])
  const schema = Type.Object({ step, size, sha256: hex32 }, CLOSED)
  await api.app.register(async (app) => {
    app.removeAllContentTypeParsers()
    app.addContentTypeParser('application/octet-stream', (_request, _body, done) => done(null))
    app.post(`/api/${STEP_METHOD}`, async (request) => {
      const params = signedParamsOf(request, schema)
      const { kind, member } = await api.signerOf(request, STEP_METHOD, params)
      if (kind !== 'institution') throw forbidden("only a member's gateway may do that")
      const body = await readSignedBody(request, params)
      return context
        .service(Jobs)
        .join(`${member} ${params.step} ${params.sha256}`, async () =>
          (await load()).carryOut(context, member, params.step, body.toString()),
        )
    })
  })
}
