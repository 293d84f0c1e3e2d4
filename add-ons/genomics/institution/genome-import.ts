/** Imports a VCF file: checks all of it, finds each sample's patient, and then stores the genomes. */
import { NO_IDENTITY } from '../../../custodian-api/patients/patient-identity.ts'
import { ScratchStore } from '../../../host/scratch-store.ts'
import { ASSEMBLIES, type Assembly } from '../../../interop/genomes/alleles.ts'
import { genomicsError, quote } from '../../../interop/genomes/errors.ts'
import type { Chunks } from '../../../interop/genomes/lines.ts'
import type { SampleRow } from '../interop/sample-sheet.ts'
import { sampleHeader, sampleLine } from '../interop/split.ts'
import { readVcf } from '../interop/vcf.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import type { RecordScope } from '../../../institution/charts/record-lookup.ts'
import { canPack } from '../../../institution/charts/stored-chart.ts'
import { registerPatient } from '../../../institution/identity/account.ts'
import { genomeScope, requireGenomeCollectable, storeGenome } from './genome-records.ts'
import type { GenomeOutcome, SampleGenome } from './genome-records.ts'
import { SampleFile } from './sample-files.ts'

const AT_ONCE = 8
const NAMES_SHOWN = 5

export interface GenomeImport {
  /** Without a sheet or a subject, each sample's name is its patient's identifier. */
  readonly sheet?: ReadonlyMap<string, SampleRow> | undefined
  /** The patient of a file that has one sample. */
  readonly subject?: Uint8Array | undefined
  /** For identifiers that name no system. */
  readonly system?: string | undefined
  /** Makes an unclaimed account for an identifier that no patient has. */
  readonly enrol?: boolean | undefined
  /** For samples whose row gives none. */
  readonly limits?: readonly string[] | undefined
  readonly assembly?: Assembly | undefined
  readonly onSample: (outcome: SampleOutcome) => void
  /** Called before anything is stored. */
  readonly onWarning?: (warning: string) => void
}

export interface SampleOutcome extends GenomeOutcome {
  readonly sample: string
  readonly account: string
}

interface Sample extends SampleRow {
  readonly name: string
  readonly genome: SampleGenome
}

const usage = (message: string): Error => new SteleError({ code: 'USAGE_CHOICE', message })

function unmatched(samples: readonly string[], problem: string): Error {
  const more = samples.length > NAMES_SHOWN ? ` and ${samples.length - NAMES_SHOWN} more` : ''
  const names = samples.slice(0, NAMES_SHOWN).map(quote).join(', ')
  return genomicsError('GENOME_SAMPLES_INVALID', `${names}${more}: ${problem}`)
}

/** Safe to repeat. */
export async function importGenomes(
  institution: Institution,
  chunks: Chunks,
  options: GenomeImport,
): Promise<void> {
  // Before the file is read, which may take minutes.
  await canPack(institution.client, { isRequired: true })
  const store = new ScratchStore()
  try {
    const samples = await splitSamples(chunks, options, store)
    const scopes = await scopesOf(institution, samples, options)
    await forEachBounded(samples, AT_ONCE, async (sample) => {
      const scope = scopes.get(sample)!
      const limits = sample.limits ?? options.limits
      const outcome = await storeGenome(institution, scope, sample.genome, limits)
      options.onSample({ sample: sample.name, account: toHex(scope.subject), ...outcome })
    })
  } finally {
    store.close()
  }
}

async function splitSamples(
  chunks: Chunks,
  { sheet, subject, assembly: stated, onWarning }: GenomeImport,
  store: ScratchStore,
): Promise<Sample[]> {
  const wanted: (SampleRow & { name: string; column: number; file: SampleFile })[] = []
  let hasGenotypes = false
  const { warnings = [] } = await readVcf(chunks, {
    onHeader({ samples, assembly: named = stated }) {
      if (samples.length === 0)
        throw genomicsError('GENOME_SAMPLES_INVALID', 'the file has no samples')
      if (named === undefined) throw usage('the header names no assembly, or two; give --assembly')
      const assembly = ASSEMBLIES.find((each) => each === named)
      if (assembly === undefined) throw usage(`the file is on ${named}; lift it over to GRCh38`)
      if (assembly !== (stated ?? assembly))
        throw usage(`the header says ${assembly}, not ${stated}`)
      if (subject !== undefined && samples.length > 1)
        throw usage(
          `--subject is for one sample, and the file has ${samples.length}; give --samples`,
        )
      const missing = samples.filter((name) => sheet?.has(name) === false)
      if (missing.length > 0)
        throw unmatched(missing, 'not in the sample sheet; a row without a patient skips a sample')
      for (const [column, name] of samples.entries()) {
        const row = sheet?.get(name) ?? {
          patient: subject ? toHex(subject) : name,
          limits: undefined,
        }
        if (row.patient === '') continue
        const file = new SampleFile(name, samples.length, store)
        file.write(sampleHeader(name, assembly))
        wanted.push({ ...row, name, column, file })
      }
    },
    onSite(site) {
      hasGenotypes ||= site.keys[0] === 'GT'
      for (const { column, file } of wanted) file.write(sampleLine(site, site.calls[column]!))
    },
  })
  if (!hasGenotypes) throw genomicsError('GENOME_SAMPLES_INVALID', 'the file has no genotypes (GT)')
  for (const warning of warnings) onWarning?.(warning)
  return wanted.map(({ name, patient, limits, file }) => ({
    name,
    patient,
    limits,
    genome: file.end(),
  }))
}

/** Enrols nobody until every sample has passed the checks. */
async function scopesOf(
  institution: Institution,
  samples: readonly Sample[],
  { system, enrol }: GenomeImport,
): Promise<Map<Sample, RecordScope>> {
  const identityOf = ({ patient }: Sample) => {
    const [, own = system, value = ''] = /^(?:([^|]+)\|)?(.*)$/s.exec(patient)!
    return own === undefined ? undefined : { ...NO_IDENTITY, identifiers: [{ system: own, value }] }
  }
  const found = new Map<Sample, Uint8Array[]>()
  await forEachBounded(samples, AT_ONCE, async (sample) => {
    const identity = identityOf(sample)
    if (/^[0-9a-f]{64}$/.test(sample.patient)) found.set(sample, [fromHex(sample.patient)])
    else if (identity !== undefined)
      found.set(sample, await institution.custodian.findAccounts(identity))
    else found.set(sample, await holdersOf(institution, sample.patient))
  })
  const refuse = (isWrong: (sample: Sample) => boolean, problem: string): void => {
    const names = samples.filter(isWrong).map(({ name }) => name)
    if (names.length > 0) throw unmatched(names, problem)
  }
  refuse(
    (sample) => found.get(sample)!.length === 0 && !(enrol && identityOf(sample)),
    'no patient has this identifier; name the patient in --samples, or give --enrol with --system to make accounts',
  )
  refuse(
    (sample) => found.get(sample)!.length > 1,
    'several patients have this identifier; give --system',
  )
  const keyOf = (sample: Sample): string =>
    found.get(sample)!.map(toHex)[0] ?? JSON.stringify(identityOf(sample))
  const byPatient = Map.groupBy(samples, keyOf)
  refuse(
    (sample) => byPatient.get(keyOf(sample))!.length > 1,
    'these samples have the same patient; if that is right, store them in separate runs',
  )
  const scopes = new Map<Sample, RecordScope>()
  const [known, unknown] = [1, 0].map((count) =>
    samples.filter((sample) => found.get(sample)!.length === count),
  )
  await forEachBounded(known!, AT_ONCE, async (sample) => {
    try {
      scopes.set(sample, await genomeScope(institution, found.get(sample)![0]!))
      await requireGenomeCollectable(institution, scopes.get(sample)!)
    } catch (error) {
      if (!['USAGE_SUBJECT', 'COLLECTION_REFUSED'].includes(errorCode(error) ?? '')) throw error
      throw unmatched([sample.name], (error as Error).message)
    }
  })
  await forEachBounded(unknown!, AT_ONCE, async (sample) => {
    const { account } = await registerPatient(institution, identityOf(sample)!)
    scopes.set(sample, await genomeScope(institution, account))
  })
  return scopes
}

/** The custodian's search also matches names and prefixes of account ids, which must not count. */
async function holdersOf({ custodian }: Institution, value: string): Promise<Uint8Array[]> {
  const holders: Uint8Array[] = []
  for (const { account } of await custodian.searchPatients(value.slice(0, 200).toWellFormed())) {
    const { identifiers } = await custodian.identity(account)
    if (identifiers.some((each) => each.value === value)) holders.push(account)
  }
  return holders
}
