/** What the Beacon says about itself. None of it depends on a patient. */
import { STELE_VERSION } from '../../../host/version.ts'
import { duoId } from '../../../interop/genomes/data-use.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'

export const API_VERSION = 'v2.0.0'
export const VARIANT_SCHEMA = {
  entityType: 'genomicVariant',
  schema: 'ga4gh-beacon-variant-v2.0.0',
}

const SCHEMAS = 'https://raw.githubusercontent.com/ga4gh-beacon/beacon-v2/main'
const USES = [
  ['GRU', 'general research use'],
  ['HMB', 'health or medical or biomedical research'],
  ['DS', 'disease specific research'],
  ['POA', 'population origins or ancestry research only'],
] as const

const entryTypes = {
  genomicVariant: {
    id: 'genomicVariant',
    name: 'Genomic variants',
    description: 'A count is the number of carriers, or with count=alleles the number of copies.',
    partOfSpecification: `Beacon ${API_VERSION}`,
    nonFilteredQueriesAllowed: false,
    ontologyTermForThisType: { id: 'ENSGLOSSARY:0000092', label: 'Variant' },
    defaultSchema: {
      id: VARIANT_SCHEMA.schema,
      name: 'Default schema for a genomic variation',
      referenceToSchemaDefinition: `${SCHEMAS}/models/json/beacon-v2-default-model/genomicVariations/defaultSchema.json`,
    },
  },
}

export const beaconIdOf = ({ institution: { client, member } }: GatewayContext): string =>
  `stele.${toHex(client.chain.id).slice(0, 8)}.member-${member}`

/** Path below /beacon → its response. */
export function documentsOf(context: GatewayContext): Record<string, object> {
  const { config, institution, isDevelopment } = context
  const { member, client } = institution
  const founder = client.chain.genesis.members.find((each) => each.member === member)
  const organization = { id: `member-${member}`, name: founder?.name ?? `Member ${member}` }
  const { url } = config.fhir!
  const about = {
    id: beaconIdOf(context),
    name: `Beacon of ${organization.name}`,
    description: 'Counts over the patients whose use limits allow the use that a filter states.',
    environment: isDevelopment ? 'dev' : 'prod',
  }
  const meta = { beaconId: about.id, apiVersion: API_VERSION, returnedSchemas: [] }
  const wrap = (response: object): object => ({ meta, response })
  const info = wrap({ ...about, apiVersion: API_VERSION, organization, info: config.beacon })
  return {
    '/': info,
    '/info': info,
    '/service-info': {
      ...about,
      type: { group: 'org.ga4gh', artifact: 'beacon', version: API_VERSION },
      organization: { name: organization.name, url },
      version: STELE_VERSION,
    },
    '/configuration': wrap({
      $schema: `${SCHEMAS}/framework/json/configuration/beaconConfigurationSchema.json`,
      maturityAttributes: { productionStatus: isDevelopment ? 'DEV' : 'PROD' },
      securityAttributes: { defaultGranularity: 'boolean', securityLevels: ['CONTROLLED'] },
      entryTypes,
    }),
    '/map': wrap({
      $schema: `${SCHEMAS}/framework/json/configuration/beaconMapSchema.json`,
      endpointSets: {
        genomicVariant: { entryType: 'genomicVariant', rootUrl: `${url}/beacon/g_variants` },
      },
    }),
    '/entry_types': wrap({ entryTypes }),
    '/filtering_terms': wrap({
      resources: [{ id: 'duo', name: 'Data Use Ontology', nameSpacePrefix: 'DUO' }],
      filteringTerms: USES.map(([term, label]) => ({
        type: 'ontologyTerm',
        id: duoId(term),
        label,
        scopes: ['genomicVariant'],
      })),
    }),
  }
}
