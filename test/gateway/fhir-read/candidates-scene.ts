// Gateways in the test's process whose calls are counted, and patients who share with their caller.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { grantConsent } from '../../../client/actions/all.ts'
import { withTransport } from '../../../client/create-client.ts'
import { encodeDescriptor } from '../../../client/packs/descriptor.ts'
import { callerOf } from '../../../gateway/auth/caller.ts'
import { profileOf } from '../../../gateway/auth/tokens.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { answer } from '../../../gateway/fhir/interactions/interactions.ts'
import { Lookups } from '../../../gateway/fhir/write/shared/lookups.ts'
import { transact } from '../../../gateway/fhir/write/transact.ts'
import { parseWrite } from '../../../gateway/fhir/write/parse/parse-write.ts'
import { gatewayKeyOf } from '../../../gateway/gateway.ts'
import { createLogger } from '../../../host/logger.ts'
import { readText } from '../../../host/yaml.ts'
import { appendEntries, changeChart } from '../../../institution/writes/chart-writes.ts'
import { equalBytes, fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { chartRequest } from '../../../primitives/calls/charts/chart-requests.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { genesisAccountId } from '../../../primitives/genesis.ts'
import { decode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { evaluations, signedAnswer } from '../../../privacy/search/messages.ts'
import { isRepeatedQuestion } from '../../helpers/clients/keeper-questions.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'

export const SYSTEM = 'urn:example:candidates'
export const RESTRICTED = {
  security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
}
export const range = (length, from = 0) => Array.from({ length }, (_, n) => from + n)

/** Whether a `volume_next` lists a patient's whole chart, and not her Patient or a hospital's providers. */
function listsWholeChart(chain, { request }) {
  const { subject, selection } = decode(chartRequest, fromHex(request))
  const isHospital = range(4, 1).some((member) =>
    equalBytes(subject, genesisAccountId(chain.id, member)),
  )
  return selection.classes.length === 0 && !isHospital
}

/** The gateways are those of the member `reader`. */
export async function candidatesScene(t, net, reader = 1) {
  const hospital = net.institution(reader)
  const config = { ...loadGatewayConfig(net.gateway(reader).config), dataDir: testDirectory(t) }
  const passphrase = readText(join(net.folderOf(reader), 'passphrase')).trim()
  const masterKey = await gatewayKeyOf(loadGatewayConfig(net.gateway(reader).config), passphrase)
  const profile = profileOf({
    id: 'candidates',
    name: 'Sifter',
    role: 'physician',
    readBack: false,
  })
  const logger = createLogger('error')

  /** A gateway in this process that has just started. `fault` takes its proposals or its records away. */
  function startGateway(fault, afterLookUp) {
    const calls = []
    /**
     * `judged` counts the records that the node is asked about, and `bytes` all results.
     * `before` may hold a call back.
     */
    const probe = { judged: 0, bytes: 0, hasListed: false, before: undefined }
    const transport = {
      name: 'own',
      nodes: () => [transport],
      async bytes(...args) {
        const result = await hospital.client.transport.bytes(...args)
        probe.bytes += result.length
        return result
      },
      async request(method, params, ...rest) {
        if (!(await isRepeatedQuestion(method, params))) calls.push(method)
        await probe.before?.(method, params)
        if (method === 'visit_check') probe.judged += (await params()).records?.length ?? 0
        if (method === 'volume_next' && listsWholeChart(hospital.client.chain, await params()))
          probe.hasListed = true
        if (method === 'volume_records') probe.hasListed = true
        if (fault === 'old network' && ['keeper_ask', 'volume_records'].includes(method))
          throw new SteleError({ code: 'RPC_METHOD_UNKNOWN', message: 'an older release' })
        if (fault === 'old node' && method === 'volume_next' && (await params()).minHeight)
          throw new SteleError({ code: 'RPC_PARAMS_INVALID', message: 'an older release' })
        if (fault === 'old node' && method === 'visit_check' && (await params()).records)
          throw new SteleError({ code: 'RPC_PARAMS_INVALID', message: 'an older release' })
        if (fault === 'old node' && method === 'visit_check') {
          const state = await hospital.client.transport.request(method, params, ...rest)
          return { ...state, revision: undefined }
        }
        if (fault === 'old node' && method === 'custody_readable' && (await params()).startsList)
          throw new SteleError({ code: 'RPC_PARAMS_INVALID', message: 'an older release' })
        if (afterLookUp && method === 'custody_readable' && (await params()).startsList)
          await afterLookUp()
        if (fault === 'old keeper' && method === 'keeper_ask')
          throw new SteleError({ code: 'RPC_METHOD_UNKNOWN', message: 'an older release' })
        if (fault === 'no ciphertext' && method === 'chart_entries')
          throw new SteleError({ code: 'VAULT_UNAVAILABLE', message: 'no holder answers' })
        if (method === 'search_evaluate') {
          const result = await hospital.client.transport.request(method, params, ...rest)
          const [own] = decode(evaluations, decode(signedAnswer, fromHex(result.answers[0])).body)
          if (own !== null) calls.push('own evaluation')
          return result
        }
        if (method === 'search_lookup') {
          const page = await hospital.client.transport.request(method, params, ...rest)
          await afterLookUp?.()
          return page
        }
        const result = await hospital.client.transport.request(method, params, ...rest)
        probe.bytes += JSON.stringify(result ?? null).length
        return result
      },
    }
    const ask = (name, args) => {
      calls.push(name)
      if (fault === 'old custodian' && name === 'rankRecords') return undefined
      if (fault === 'no custodian' && ['proposeRecords', 'rankRecords'].includes(name))
        throw new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message: 'it is down' })
      if (fault === 'no own node' && name === 'searchTokens')
        throw new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message: 'it is down too' })
      return hospital.door[name](...args)
    }
    const door = new Proxy(hospital.door, {
      get: (target, name) =>
        typeof target[name] === 'function' ? (...args) => ask(name, args) : target[name],
    })
    const institution = {
      ...hospital,
      custodian: door,
      door,
      client: withTransport(hospital.client, transport),
    }
    const rpc = fault === 'no own node' ? 'another' : 'own'
    const context = new GatewayContext(config, { institution, rpc, masterKey, logger })
    const caller = () => callerOf(context, { profile, scope: 'system/*.cruds' })
    return {
      caller,
      context,
      calls,
      probe,
      count: (...names) => calls.filter((each) => names.includes(each)).length,
      async get(url, scope = 'system/*.rs', charts = undefined) {
        return (await answer(context, await callerOf(context, { profile, scope, charts }), url))
          .resource
      },
      /** The record that a conditional DELETE or PATCH would act on. */
      match: async (type, condition) =>
        new Lookups(context, await caller()).match(type, condition, { createsNothing: true }),
      /** The first pages. */
      async search(path, pagesMax = 2) {
        const get = async (url) => (await answer(context, await caller(), url)).resource
        const nextOf = ({ link }) => link.find(({ relation }) => relation === 'next')?.url
        const pages = [await get(path)]
        while (pages.length < pagesMax && nextOf(pages.at(-1)))
          pages.push(await get(nextOf(pages.at(-1)).split('/').at(-1)))
        return pages.map((page) => ({ total: page.total, entry: page.entry, more: !!nextOf(page) }))
      },
      async createUnless(value, resource) {
        const ifNoneExist = `identifier=${SYSTEM}|${value}`
        const by = await caller()
        const write = parseWrite(
          by,
          { method: 'POST', url: 'Observation', ifNoneExist },
          resource,
          [],
        )
        const [outcome] = await transact(context, by, [write], { isAtomic: true })
        return outcome.written ?? outcome.refusal
      },
    }
  }

  /**
   * Returns the gateway that did the work without listing a chart. On a busy machine a keeper's
   * answer may come too late, so new gateways try again.
   */
  async function unlisted(work, gateway = startGateway(), attempts = 4) {
    await work(gateway)
    if (gateway.count('volume_next', 'volume_records') === 0) return gateway
    assert.ok(attempts > 1, 'the chart was listed')
    return unlisted(work, startGateway(), attempts - 1)
  }

  const account = (await startGateway().caller()).client.signer().id

  async function send(method, path, body, member = 1) {
    const { status, json, text } = await net.fhir(member, method, path, body)
    assert.ok(status < 300, text)
    return json
  }

  async function newPatient(member = 1) {
    const patient = await enrolPatient(net, member, 4096)
    const terms = { grantee: { account }, purposes: ['TREAT'], days: 2 }
    const { consent } = await grantConsent(patient.client, terms, patient.tags)
    const observation = (n, more) => ({
      resourceType: 'Observation',
      identifier: [{ system: SYSTEM, value: `n${n}` }],
      status: n % 2 ? 'amended' : 'final',
      code: { coding: [{ system: SYSTEM, code: `c${n % 3}` }] },
      subject: { reference: `Patient/${patient.id}` },
      ...(more ?? { effectiveDateTime: new Date(Date.UTC(2020, 0, 1, n)).toISOString() }),
    })
    async function add(resources) {
      const request = { method: 'POST', url: 'Observation' }
      const entry = resources.map((resource) => ({ resource, request }))
      const stored = await send(
        'POST',
        '',
        { resourceType: 'Bundle', type: 'transaction', entry },
        member,
      )
      return stored.entry.map(({ response }) => response.location.split('/')[1])
    }
    return { ...patient, terms, consent, observation, add }
  }

  /** As an importer stores it: under the id that its source gave it, or as a plain file. */
  async function storeRaw(subject, descriptor, text, confidentiality = 'N', member = 1) {
    const keeper = net.institution(member)
    const record = idInChart(subject, keeper.client.random.bytes(16))
    const entry = {
      record,
      version: 1,
      class: 'clinical',
      confidentiality,
      tags: [],
      descriptor: encodeDescriptor({ codes: [], ...descriptor }),
      content: utf8Bytes(text),
    }
    await changeChart(keeper, subject, (chart) =>
      appendEntries(keeper, chart, { kinds: [], entries: [entry], onStored() {} }),
    )
    return toHex(record)
  }

  return { account, startGateway, unlisted, send, newPatient, storeRaw }
}
