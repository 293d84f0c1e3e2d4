/** `GET /fhir/metadata`: the CapabilityStatement, built from the tables that the routes use. */
import type { FastifyInstance } from 'fastify'
import { tokenUrlOf } from '../../auth/smart.ts'
import type { GatewayContext } from '../../core/context.ts'
import { baseUrlOf, sendFhir } from '../http.ts'
import { INTERACTIONS } from './interactions.ts'
import { DIRECTORY_TYPES } from '../read/reading.ts'
import {
  LEDGER_TYPES,
  parametersOf,
  PATIENT_PARAMETERS,
  SERVED_TYPES,
} from '../search/parameters.ts'
import { checkFormat, RESULT_PARAMETERS } from '../search/query.ts'
import { SUBSCRIPTION_CAPABILITY } from '../subscriptions/routes.ts'

const HL7 = 'http://hl7.org/fhir/OperationDefinition'
const BULK = 'http://hl7.org/fhir/uv/bulkdata/OperationDefinition'
const IPS = 'http://hl7.org/fhir/uv/ips/OperationDefinition'
const OWN = 'urn:stele:operation'

/** Without `type`, an operation is on the whole server. */
const OPERATIONS: readonly { type?: string; name: string; definition: string }[] = [
  { type: 'Patient', name: 'everything', definition: `${HL7}/Patient-everything` },
  { type: 'Patient', name: 'summary', definition: `${IPS}/summary` },
  { type: 'Patient', name: 'match', definition: `${HL7}/Patient-match` },
  { type: 'Patient', name: 'merge', definition: `${HL7}/Patient-merge` },
  { type: 'Patient', name: 'conflicts', definition: `${OWN}:conflicts` },
  { name: 'import', definition: `${OWN}:import` },
  { name: 'ingest', definition: `${OWN}:ingest` },
  { name: 'export', definition: `${BULK}/export` },
  { type: 'Patient', name: 'export', definition: `${BULK}/patient-export` },
  { type: 'Group', name: 'export', definition: `${BULK}/group-export` },
]

/** Resources with routes of their own. Each replaces the entry that its type would get. */
const OTHER_RESOURCES: readonly ({ type: string } & Record<string, unknown>)[] = [
  SUBSCRIPTION_CAPABILITY,
]

/** The extension `oauth-uris` would need an authorization endpoint. Clients use `.well-known`. */
const securityOf = (context: GatewayContext): object => ({
  cors: false,
  service: [
    {
      coding: [
        {
          system: 'http://terminology.hl7.org/CodeSystem/restful-security-service',
          code: 'SMART-on-FHIR',
        },
      ],
    },
  ],
  description: `Get a token at ${tokenUrlOf(context)}. Consent and policy decide every read.`,
})

const WRITING = {
  versioning: 'versioned-update',
  updateCreate: true,
  conditionalCreate: true,
  conditionalUpdate: true,
}

function searchRuleOf(type: string, hasCode: boolean): string {
  if (type === 'Patient') return 'A search must have _id or identifier.'
  if (DIRECTORY_TYPES.includes(type))
    return "A search without patient or _id is in this institution's directory."
  if (type === 'AuditEvent')
    return 'A search must name the patient, and needs read-back or the role privacy-officer.'
  return `A search must have patient, subject${hasCode ? ', code' : ''} or _id.`
}

const operationsOn = (type?: string): object => {
  const operation = OPERATIONS.filter((each) => each.type === type).map(({ name, definition }) => ({
    name,
    definition,
  }))
  return operation.length === 0 ? {} : { operation }
}

async function resourceOf(type: string): Promise<object> {
  const { filters, references } = await parametersOf(type)
  const isWritable = !LEDGER_TYPES.includes(type) && type !== 'Bundle'
  const reads = INTERACTIONS.flatMap(({ code, except }) =>
    except?.includes(type) ? [] : (code ?? []),
  )
  const byPatient = type === 'Patient' ? [] : PATIENT_PARAMETERS
  return {
    type,
    documentation: searchRuleOf(type, filters.has('code')),
    interaction: [...reads, ...(isWritable ? ['create', 'update'] : [])].map((code) => ({ code })),
    readHistory: reads.includes('vread'),
    ...(isWritable && WRITING),
    conditionalRead: 'not-supported',
    conditionalDelete: 'not-supported',
    ...(references.size > 0 && {
      searchInclude: [...references.keys()].map((name) => `${type}:${name}`),
    }),
    searchParam: [
      ...byPatient.map((name) => ({ name, type: 'reference' })),
      ...[...filters.values()].map(({ name, definition, type: kind }) => ({
        name,
        definition,
        type: kind,
      })),
    ],
    ...operationsOn(type),
  }
}

async function statementOf(context: GatewayContext): Promise<object> {
  const types = SERVED_TYPES.filter((type) => !OTHER_RESOURCES.some((each) => each.type === type))
  return {
    resourceType: 'CapabilityStatement',
    status: 'active',
    date: new Date(performance.timeOrigin).toISOString(),
    kind: 'instance',
    software: { name: 'Stele' },
    implementation: { description: 'Stele FHIR gateway', url: baseUrlOf(context) },
    fhirVersion: '4.0.1',
    format: ['application/fhir+json', 'json'],
    rest: [
      {
        mode: 'server',
        documentation: `Searches also take ${RESULT_PARAMETERS.map((each) => `\`${each}\``).join(', ')}.`,
        security: securityOf(context),
        resource: [...(await Promise.all(types.map(resourceOf))), ...OTHER_RESOURCES],
        interaction: [{ code: 'transaction' }, { code: 'batch' }],
        ...operationsOn(),
        compartment: ['http://hl7.org/fhir/CompartmentDefinition/patient'],
      },
    ],
  }
}

/** It needs no token. */
export function serveMetadata(app: FastifyInstance, context: GatewayContext): void {
  let statement: Promise<string> | undefined
  app.get('/fhir/metadata', async (request, reply) => {
    checkFormat(new URLSearchParams(request.url.split('?')[1]))
    statement ??= statementOf(context).then((each) => JSON.stringify(each))
    return sendFhir(reply, 200, await statement)
  })
}
