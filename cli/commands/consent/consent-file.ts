/** Reads a FHIR Consent from a file, and compiles it for a patient's accounts. */
import type { Command } from 'commander'
import { listRecords } from '../../../client/actions/list-records.ts'
import { listPatientConsents } from '../../../client/actions/patient-consents.ts'
import { actorOf } from '../../../client/directives/choices.ts'
import { DOCUMENT_BYTES_MAX, keepDocument } from '../../../client/directives/documents.ts'
import { doubtAboutPatient, hasOpaqueTags } from '../../../client/directives/import-checks.ts'
import type { ConsentDocument, KnownAccount } from '../../../client/directives/import-checks.ts'
import { compileFhirConsent } from '../../../client/fhir-consent/index.ts'
import { readInput } from '../../../host/input-file.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import type { DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { collect } from '../../support/command-options.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { explainUnlisted } from '../../support/consent-accounts.ts'
import type { ConsentAccount, Patient } from '../../support/consent-accounts.ts'
import { plain } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'
import { actorMapping, resolveActors } from './consent-actors.ts'
import type { ActorMapping } from './consent-actors.ts'

export interface FileOptions extends PersonOptions {
  readonly actor?: readonly ActorMapping[]
  readonly samePerson?: boolean
}

export interface ConsentFile {
  readonly text: string
  readonly document: ConsentDocument
}

export interface CompiledFile {
  readonly at: ConsentAccount
  readonly known: KnownAccount
  readonly terms: DirectiveTerms
}

export function fileOptions(command: Command): Command {
  return command
    .option(
      '--actor <reference=name>',
      'who an actor of the file is on this network; repeatable',
      collect(actorMapping),
    )
    .option(
      '--same-person',
      'confirm that the file is about this patient, although it seems not to be',
    )
}

/** Throws `INPUT_UNREADABLE`. */
export async function readConsentFile(path: string): Promise<ConsentFile> {
  const refuse = (rule: string, cause?: unknown): SteleError => {
    const message = 'the Consent cannot be read'
    return new SteleError({ code: 'INPUT_UNREADABLE', message, details: { path, rule }, cause })
  }
  const input = await readInput(path, DOCUMENT_BYTES_MAX)
  if ('rule' in input) throw refuse(input.rule, input.cause)
  try {
    const text = new TextDecoder('utf-8', { fatal: true }).decode(input.bytes)
    return { text, document: JSON.parse(text) as ConsentDocument }
  } catch (cause) {
    throw refuse('must be one FHIR resource as JSON in UTF-8', cause)
  }
}

/** Throws `CLIENT_CONSENT_UNSUPPORTED`, `CONSENT_OTHER_PATIENT` and what `resolveActors` throws. */
export async function compileFile(
  patient: Patient,
  accounts: readonly ConsentAccount[],
  { text, document }: ConsentFile,
  options: FileOptions,
): Promise<{ readonly compiled: CompiledFile[]; readonly warnings: string[] }> {
  const { client } = patient.person
  const actors = await resolveActors(document, options.actor ?? [], options)
  const compiled = await Promise.all(
    accounts.map(async (at) => {
      const { tags, patient: subject, account } = at
      if (tags === undefined)
        throw usage("a FHIR Consent needs the account's tag key, which this wallet does not have")
      const resolveActor = (reference: string): ReturnType<typeof actorOf> | undefined => {
        const choice = actors.get(reference)
        return choice && actorOf(choice, tags)
      }
      const result = compileFhirConsent(document, { tags, resolveActor, custodian: at.member })
      const { patientAccount = subject } = result
      if (hasOpaqueTags(document) && (accounts.length > 1 || !equalBytes(patientAccount, subject)))
        throw usage('the Consent has opaque tags, so it fits only the account that exported it')
      const [stored, records] = await Promise.all([
        listPatientConsents(client, at).catch(explainUnlisted),
        listRecords(client, { subject, account }).catch((error: unknown) => {
          // Only the patient and the hospital may list the records.
          if (errorCode(error) !== 'RPC_NOT_FOUND') throw error
          return []
        }),
      ])
      return { at, result, known: { patient: subject, tags, stored, records } }
    }),
  )
  const { result } = compiled[0]!
  const known = {
    holder: patient.holder,
    ids: patient.known.map((each) => each.patient),
    accounts: compiled.map((each) => each.known),
  }
  const doubt = doubtAboutPatient(document, result, known)
  if (doubt !== undefined && options.samePerson !== true) {
    const message = `the Consent seems to be another patient's: ${plain(doubt)}. If it is not, add --same-person`
    throw new SteleError({ code: 'CONSENT_OTHER_PATIENT', message })
  }
  const hasEnded = result.terms.rules[0]!.until <= client.nowMs()
  return {
    compiled: compiled.map((each) => ({
      ...each,
      terms: { ...each.result.terms, document: keepDocument(each.known.tags, text) },
    })),
    warnings: [
      ...result.warnings.map(({ path, message }) => `${path} ${message}`),
      ...(hasEnded ? ['the period of the Consent is over, so it decides nothing'] : []),
    ],
  }
}
