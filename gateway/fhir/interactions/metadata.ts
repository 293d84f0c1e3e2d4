/** `GET /fhir/metadata`: the CapabilityStatement, built from the tables that the routes use. */
import type { FastifyInstance } from 'fastify'
import { tokenUrlOf } from '../../auth/smart.ts'
import type { GatewayContext } from '../../core/context.ts'
import { baseUrlOf, sendFhir } from '../http.ts'
import { countedParametersOf, isListedType, sortParametersOf } from '../search/list-question.ts'
import { INTERACTIONS } from './interactions.ts'
import { PROVIDER_TYPES } from '../read/reading.ts'
import {
  LEDGER_TYPES,
  parametersOf,
  PATIENT_PARAMETERS,
  SERVED_TYPES,
  type TypeParameters,
} from '../search/parameters.ts'
import { reverseIncludesOf } from '../search/conditions.ts'
import { INTO_A_CHART } from '../search/places.ts'
import { UNINDEXED } from '../search/unindexed.ts'
import { requireJsonFormat, RESULT_PARAMETERS, SEARCH_LIMITS } from '../search/query.ts'
import { SUBSCRIPTION_CAPABILITY } from '../subscriptions/routes.ts'
import { CATALOGUE_TYPES } from '../unfiled.ts'
import { profilesOf, US_CORE } from '../us-core/profiles.ts'

const HL7 = 'http://hl7.org/fhir/OperationDefinition'
const BULK = 'http://hl7.org/fhir/uv/bulkdata'
const IPS = 'http://hl7.org/fhir/uv/ips/OperationDefinition'
const IHE = 'https://profiles.ihe.net/ITI'
const STELE_OPERATION = 'urn:stele:operation'

interface Operation {
  /** `*` is every type. Without it, the operation is on the whole server. */
  readonly type?: string
  readonly name: string
  readonly definition: string
  readonly documentation?: string
}

/** The operations that the statement lists. A test compares them with the routes. */
const OPERATIONS: readonly Operation[] = [
  {
    type: '*',
    name: 'validate',
    definition: `${HL7}/Resource-validate`,
    documentation: 'Only against base R4.',
  },
  {
    type: 'DocumentReference',
    name: 'docref',
    definition: `${US_CORE}/OperationDefinition/docref`,
    documentation:
      'Finds stored documents of any of the types. It generates none, and ignores `profile`.',
  },
  { type: 'Observation', name: 'lastn', definition: `${HL7}/Observation-lastn` },
  { type: 'Patient', name: 'ihe-pix', definition: `${IHE}/PIXm/OperationDefinition/IHE.PIXm.pix` },
  {
    type: 'Patient',
    name: 'everything',
    definition: `${HL7}/Patient-everything`,
    documentation:
      '`start` and `end` select by the dates of care, and keep what has no date. `hospitals=all` or `patient` joins other charts.',
  },
  { type: 'Patient', name: 'summary', definition: `${IPS}/summary` },
  { type: 'Patient', name: 'match', definition: `${HL7}/Patient-match` },
  { type: 'Patient', name: 'merge', definition: `${HL7}/Patient-merge` },
  { type: 'Patient', name: 'conflicts', definition: `${STELE_OPERATION}:conflicts` },
  { name: 'import', definition: `${STELE_OPERATION}:import` },
  { name: 'ingest', definition: `${STELE_OPERATION}:ingest` },
  { name: 'export', definition: `${BULK}/OperationDefinition/export` },
  { type: 'Patient', name: 'export', definition: `${BULK}/OperationDefinition/patient-export` },
  {
    type: 'Group',
    name: 'export',
    definition: `${BULK}/OperationDefinition/group-export`,
    documentation: 'Only for `Group/all`.',
  },
]

/**
 * The supported implementation guides. The statements of IHE's actors require XML, so they are not
 * in `instantiates`.
 */
const GUIDES = [
  `${US_CORE}/ImplementationGuide/hl7.fhir.us.core|6.1.0`,
  'http://hl7.org/fhir/smart-app-launch/ImplementationGuide/hl7.fhir.uv.smart-app-launch',
  `${BULK}/ImplementationGuide/hl7.fhir.uv.bulkdata`,
  ...['PDQm', 'PIXm', 'MHD'].map(
    (name) => `${IHE}/${name}/ImplementationGuide/ihe.iti.${name.toLowerCase()}`,
  ),
]

/** Resources with routes of their own. Each replaces the entry that its type would get. */
const OTHER_RESOURCES: readonly ({ type: string } & Record<string, unknown>)[] = [
  SUBSCRIPTION_CAPABILITY,
]

/**
 * Makes SMART's extension with the OAuth endpoints. R4's definition lacks the other endpoints. They
 * are in `.well-known`.
 */
const oauthExtension = (context: GatewayContext): object => ({
  url: 'http://fhir-registry.smarthealthit.org/StructureDefinition/oauth-uris',
  extension: ['authorize', 'token'].map((url) => ({
    url,
    valueUri: `${context.config.fhir!.url}/auth/${url}`,
  })),
})

const describeSecurity = (context: GatewayContext): object => ({
  // The extension requires an authorization endpoint, and approval needs the portal.
  ...(context.config.portal && { extension: [oauthExtension(context)] }),
  cors: true,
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
  description: `Get a token at ${tokenUrlOf(context)}. Consent and policy decide every read. CORS is for the origins of registered clients.`,
})

const UPDATE_CAPABILITIES = {
  versioning: 'versioned-update',
  updateCreate: true,
  conditionalCreate: true,
  conditionalUpdate: true,
}

/** Ends a sentence about the searches that name no patient, and so list across patients. */
const describeListRule = (type: string): string =>
  "lists across this institution's patients. A list takes every parameter, and its pages may be short or empty. " +
  `It sorts only by ${sortParametersOf(type).join(' or ')}. ` +
  `It can be counted and takes _offset if it has no filter but ${countedParametersOf(type).join(', ')}.`

/** Tells the reader of the statement what a search for this type must name, and where it looks. */
function describeSearchRule({ type, filters }: TypeParameters): string {
  if (type === 'Patient')
    return `A search without _id, identifier, name, family, given or birthdate ${describeListRule(type)} With hospitals=own, an identifier is looked up only at this institution.`
  if (PROVIDER_TYPES.includes(type))
    return "A search without patient or _id is in this institution's directory."
  if (CATALOGUE_TYPES.has(type))
    return "A search without patient or _id is in this gateway's catalogue, and by code in all charts too."
  if (type === 'Device')
    return "A search without patient or _id is in this gateway's catalogue. With no match there, or with _lastUpdated, it is a list."
  if (type === 'AuditEvent')
    return 'A search must name the patient, and needs read-back or the role privacy-officer.'
  const otherParameters = ['code', ...INTO_A_CHART].filter((name) => filters.has(name))
  const narrowingParameters = `${[...PATIENT_PARAMETERS, ...otherParameters].join(', ')} or _id`
  const rule = `Unless the token is for one patient, a search must have ${narrowingParameters}.`
  if (type === 'Bundle')
    return `${rule} Only documents can be created. To find one, search for its Composition, which has the same id.`
  if (!isListedType(type)) return rule
  const listRule = `A search without ${narrowingParameters} ${describeListRule(type)}`
  const fewChartsCondition = `For a caller who may read at most ${SEARCH_LIMITS.placesMax} charts`
  if (!(type in UNINDEXED)) return listRule
  return `${listRule} ${fewChartsCondition}, ${UNINDEXED[type]} looks in all of them.`
}

/** The `type` of an operation on the whole server. */
const WHOLE_SERVER = undefined

const operationsOn = (...types: (string | undefined)[]): object[] =>
  OPERATIONS.flatMap(({ type, ...operation }) => (types.includes(type) ? [operation] : []))

/** The codes of the reading interactions that the type has. Operations have no code. */
function readInteractions(type: string): string[] {
  const available = INTERACTIONS.filter(({ except }) => !except?.includes(type))
  return available.map(({ code }) => code).filter((code) => code !== undefined)
}

/** The codes of the writing interactions that the type has. */
function writeInteractions(type: string): string[] {
  if (LEDGER_TYPES.includes(type)) return []
  if (type === 'Bundle') return ['create']
  if (type === 'Patient') return ['create', 'update', 'patch']
  return ['create', 'update', 'patch', 'delete']
}

/** Leaves out the empty lists, which FHIR does not allow. */
const withoutEmpty = (lists: Record<string, readonly string[]>): object =>
  Object.fromEntries(Object.entries(lists).filter(([, list]) => list.length > 0))

/** Builds the type's entry in `rest.resource`. */
async function describeResource(type: string): Promise<object> {
  const parameters = await parametersOf(type)
  const writes = writeInteractions(type)
  const reads = readInteractions(type)
  const byPatient = type === 'Patient' ? [] : PATIENT_PARAMETERS
  return {
    type,
    documentation: describeSearchRule(parameters),
    interaction: [...reads, ...writes].map((code) => ({ code })),
    readHistory: reads.includes('vread') && !CATALOGUE_TYPES.has(type),
    ...(writes.includes('update') && UPDATE_CAPABILITIES),
    conditionalRead: 'not-supported',
    conditionalDelete: writes.includes('delete') ? 'single' : 'not-supported',
    ...withoutEmpty({
      supportedProfile: profilesOf(type),
      searchInclude: [...parameters.references.keys()].map((name) => `${type}:${name}`),
      searchRevInclude: reverseIncludesOf(parameters),
    }),
    searchParam: [
      ...byPatient.map((name) => ({ name, type: 'reference' })),
      ...[...parameters.filters.values()].map(({ name, definition, type: kind }) => ({
        name,
        definition,
        type: kind,
      })),
    ],
    operation: operationsOn(type, '*'),
  }
}

/** Builds the CapabilityStatement. */
export async function statementOf(context: GatewayContext): Promise<object> {
  const types = SERVED_TYPES.filter((type) => !OTHER_RESOURCES.some((each) => each.type === type))
  return {
    resourceType: 'CapabilityStatement',
    status: 'active',
    instantiates: [`${US_CORE}/CapabilityStatement/us-core-server`],
    implementationGuide: GUIDES,
    date: new Date(performance.timeOrigin).toISOString(),
    kind: 'instance',
    software: { name: 'Stele' },
    implementation: { description: 'Stele FHIR gateway', url: baseUrlOf(context) },
    fhirVersion: '4.0.1',
    format: ['application/fhir+json', 'json'],
    patchFormat: ['application/json-patch+json'],
    rest: [
      {
        mode: 'server',
        documentation: `Searches also take ${RESULT_PARAMETERS.map((each) => `\`${each}\``).join(', ')}.`,
        security: describeSecurity(context),
        resource: [...(await Promise.all(types.map(describeResource))), ...OTHER_RESOURCES],
        interaction: [{ code: 'transaction' }, { code: 'batch' }],
        operation: operationsOn(WHOLE_SERVER),
        compartment: ['http://hl7.org/fhir/CompartmentDefinition/patient'],
      },
    ],
  }
}

/** Registers the route, which needs no token. The first request builds the statement. */
export function serveMetadata(app: FastifyInstance, context: GatewayContext): void {
  let statement: Promise<string> | undefined
  app.get('/fhir/metadata', async (request, reply) => {
    requireJsonFormat(new URLSearchParams(request.url.split('?')[1]))
    statement ??= statementOf(context).then((each) => JSON.stringify(each))
    return sendFhir(reply, 200, await statement)
  })
}
