// Imports a file, and kills its own process with SIGKILL once two packs are on the ledger.
import { readFileSync } from 'node:fs'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { fromHex } from '../../../primitives/bytes.ts'

const [path, subject, file] = process.argv.slice(2)
const config = loadCustodianConfig(path)
const hospital = await openInstitution(config, readFileSync(config.passphraseFile, 'utf8').trim())
let packs = 0
const onProgress = () => ++packs === 2 && process.kill(process.pid, 'SIGKILL')
await withImportPlan([file], { labeller: createLabeller() }, (plan) =>
  importFhir(hospital, plan, { subject: fromHex(subject), source: IMPORTER, onProgress }),
)
await hospital.close()
