import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Option } from 'commander'
import type { Command } from 'commander'
import { describeAudit, getProof, listAudit } from '../../../client/actions/index.ts'
import type { DescribedEntry } from '../../../client/actions/index.ts'
import { listMergeHistory } from '../../../client/actions/merges.ts'
import { mergeSentence } from '../../../client/audit/merge-sentence.ts'
import { capacityOf } from '../../../client/audit/capacity.ts'
import { groupVisits, listWholeVisits } from '../../../client/audit/visits.ts'
import type { Client } from '../../../client/create-client.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { decisionEvent } from '../../../primitives/calls/access.ts'
import { openedEvent } from '../../../primitives/calls/charts/chart-requests.ts'
import { encode, toJson } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { receiptBundle } from '../../../primitives/receipt.ts'
import { entryText, gapText, openedEntryText, timeText, visitText, warningText } from '../../support/text/audit-text.ts'
import { integer, openPerson, signingAs } from '../../support/command-options.ts'
import { accountsMeantBy } from '../../support/names/find-at-portal.ts'
import { portalOptions } from '../../support/open-portal.ts'
import type { PersonOptions } from '../../support/command-options.ts'
import { findRequest, requestPrefix } from '../../support/names/find-request.ts'
import { print, printJson, say, suggest } from '../../support/output.ts'
import { ownAccountId } from '../../support/names/references.ts'
import { hospitalName, isRelationGiven } from '../../support/patient-accounts.ts'
import { attempt, ownAccounts } from '../../../client/charts/own-accounts.ts'
import { provenAccount } from '../../../client/charts/sources.ts'
import { mustBeWritable } from '../../../host/files.ts'
import { findWards, forOption } from '../../support/names/wards.ts'
import { printAccountEvents } from './account-events.ts'
import { registerExport } from './audit-export.ts'
import { oneLine } from '../../../client/audit/export-facts.ts'
import { sortByTrueTime } from '../../../client/audit/outage-mark.ts'
import { listPaperSteps, paperSentence } from '../../../client/paper/history.ts'

interface AuditOptions extends PersonOptions { readonly for?: string; readonly subject?: Uint8Array; readonly limit?: number; readonly to?: number; readonly receipts?: string; readonly request?: string; readonly proof?: string; readonly allHospitals?: boolean; readonly each?: boolean }

const showsVisits = ({ json, each, request }: AuditOptions): boolean => json !== true && each !== true && request === undefined

export function register(program: Command): void {
  const audit = portalOptions(program.command('audit')
    .description('show who requested your records, and whether access was allowed')
    .option('--subject <patient>', 'the patient\'s name, record number or account id, for auditors and legal representatives (default: your own account)', ownAccountId)
    .addOption(forOption('show the trails of a person whom you represent').conflicts(['subject', 'allHospitals']))
    .option('--limit <n>', 'approximate number of requests to show, newest first (default: 200)', integer(1, 10_000))
    .option('--each', 'show each request of a visit as an entry of its own, as --json does')
    .option('--to <height>', 'show entries up to this block, to page back (default: the latest block)', integer(1, Number.MAX_SAFE_INTEGER))
    .addOption(new Option('--request <id>', 'show one entry with every record that it opened, by its request id or a prefix').argParser(requestPrefix).conflicts('limit'))
    .addOption(new Option('--all-hospitals', 'show the trail of each of your patient accounts').conflicts(['relation', 'subject', 'request']))
    .option('--proof <file>', 'with --request: save the entry\'s proof in this new file, for `stele verify proof`')
    .option('--receipts <dir>', 'save each entry\'s receipt in this folder (created if missing), for `stele verify receipt`'))
    .addHelpText('after', `
This command verifies the proof of each entry. The requester's account, institution and role come
from the ledger, and the name from that institution's signed staff directory. What follows "in their
own words" was typed by the requester, and nobody has checked it.

Examples:
  stele audit --wallet ana.json
  stele audit --as ana --all-hospitals
  stele audit --wallet ana.json --request 3fa9c1   the records that one request opened
  stele audit --wallet ana.json --request 3fa9c1 --proof entry.json
  stele audit export --wallet ana.json --out disclosures.csv
  stele audit --wallet ana.json --to 1041          entries up to block 1041
  stele audit --wallet auditor.json --subject MRN-1001 --receipts proofs/`)
    .action(run)
  registerExport(audit)
}

async function run(options: AuditOptions, command: Command): Promise<void> {
  const { request, allHospitals = false } = options
  if (options.proof !== undefined && request === undefined) throw new SteleError({ code: 'USAGE_CHOICE', message: '--proof saves one entry; name it with --request ID' })
  if (options.proof !== undefined) mustBeWritable(options.proof)
  if (options.receipts !== undefined) mkdirSync(options.receipts, { recursive: true, mode: 0o700 })
  const person = await openPerson(options)
  const { client, wallet } = person
  const relations = allHospitals ? (await ownAccounts(client, wallet, { attempts: 1 })).map(({ relation }) => relation) : [person.relation]
  const isOwn = options.subject === undefined || equalBytes(options.subject, client.signer().id)
  const subjects = options.subject === undefined ? [undefined] : accountsMeantBy(options.subject)
  if (request !== undefined && subjects.length > 1) throw new SteleError({ code: 'USAGE_CHOICE', message: `--request needs one of this patient's merged accounts; give its id with --subject: ${subjects.map((id) => toHex(id!)).join(' or ')}` })
  const trails = options.for === undefined
    ? relations.flatMap((relation) => subjects.map((account) => ({ relation, member: wallet.relations[relation]!.member, account, tagKey: isOwn ? wallet.relations[relation]!.tagKey : undefined })))
    : await findWards(person, options.for, options)
  if (request !== undefined && trails.length > 1) throw new SteleError({ code: 'USAGE_CHOICE', message: '--request needs one account; give its id with --for, from `stele representative list`' })
  const json: object[] = []
  for (const [i, { relation, member, account: subject, tagKey }] of trails.entries()) {
    const hospital = allHospitals || options.for !== undefined ? await hospitalName(client, member) : undefined
    const { entries, next } = await readTrail(signingAs(client, wallet, relation), tagKey, { ...options, ...(subject && { subject }) })
    if (hospital !== undefined && options.json !== true) print(`${i === 0 ? '' : '\n'}Records at ${hospital}:\n`)
    if (subjects.length > 1 && options.json !== true) print(`${i === 0 ? '' : '\n'}Account ${toHex(subject!)}:\n`)
    if (options.json === true) json.push(...entries.map((entry) => ({ ...entryJson(entry), ...(request !== undefined && { records: entry.records }), ...(hospital !== undefined && { relation, hospital }) })))
    else if (entries.length === 0) print('no access requests')
    else if (showsVisits(options)) print(groupVisits(entries).map((visit) => visitText(visit, wallet.account(relation).id)).join('\n\n'))
    else print(sortByTrueTime(entries).map(request === undefined ? entryText : openedEntryText).join('\n\n'))
    if (request === undefined) await printMerges(signingAs(client, wallet, relation), options, subject)
    if (request === undefined) await printPaperSteps(signingAs(client, wallet, relation), options, subject)
    if (request === undefined && options.json !== true) await printAccountEvents(signingAs(client, wallet, relation), subject)
    if (entries.length === 0 && subject === undefined && !allHospitals) await hintToAuditor(client)
    const chosen = options.for !== undefined ? ` --for ${toHex(subject!).slice(0, 12)}` : hospital === undefined ? '' : ` --relation ${hospital}`
    if (next !== undefined) say(`there are older entries: see them with --to ${next}${chosen}`)
    else if (request === undefined && entries.length > 0) suggest(`see the records of an entry with --request ID${chosen}, and its reasons with \`stele access explain ID\``)
  }
  await client.transport.close()
  if (options.json === true) printJson(json)
  const isOneOfSeveral = !allHospitals && (options.subject ?? options.for) === undefined && wallet.relations.filter(({ account, acting }) => account && !acting).length > 1
  if (isOneOfSeveral && !isRelationGiven(command)) say('note: this is the trail of your first account only; --all-hospitals shows them all')
}

async function printMerges(client: Client, { json }: AuditOptions, subject = client.signer().id): Promise<void> {
  const history = await attempt(() => listMergeHistory(client, subject), { attempts: 1 })
  if (history instanceof SteleError) return say(`warning: merges of this account could not be listed (${history.code})`)
  if (history.length === 0) return
  // Programs expect a decision in every item of the JSON.
  if (json === true) return say('note: this list has only requests; `stele audit export` also has the merges of this account')
  print('\nMerges:')
  for (const entry of history.reverse()) print(`${timeText(entry.timeMs)}  ${mergeSentence(entry)}`)
}

async function printPaperSteps(client: Client, { json }: AuditOptions, subject = client.signer().id): Promise<void> {
  const steps = await attempt(() => listPaperSteps(client, subject), { attempts: 1 })
  if (steps instanceof SteleError) return say(`warning: choices on paper could not be listed (${steps.code})`)
  if (steps.length === 0) return
  if (json === true) return say('note: this list has only requests; `stele audit export` also has the choices on paper')
  print('\nChoices on paper:')
  for (const step of steps.reverse()) print(`${timeText(step.timeMs)}  ${oneLine(paperSentence(step))}`)
}

/** The trail is already shown, so a lookup that fails costs only the hint. */
async function hintToAuditor(client: Client): Promise<void> {
  const own = await attempt(() => provenAccount(client, client.signer().id, {}), { attempts: 1 })
  if (!(own instanceof SteleError) && own.kind === 'auditor') say('note: this is the trail of your own account; name a patient with --subject, or use `stele audit export --all-patients`')
}

/** Reads one account's trail, warns of what is missing in it, and saves its receipts if asked to. */
async function readTrail(client: Client, tagKey: Uint8Array | undefined, options: AuditOptions): Promise<{ readonly entries: readonly DescribedEntry[]; readonly next: number | undefined }> {
  const { subject, limit, to, request } = options
  const part = { ...(subject !== undefined && { subject }), ...(limit !== undefined && { limit }), ...(to !== undefined && { atHeight: to }) }
  const list = showsVisits(options) && limit === undefined ? listWholeVisits : listAudit
  const { entries: listed, warnings, next } = request === undefined ? await list(client, part) : await findRequest(client, request, part)
  const { entries, gaps } = await describeAudit(client, listed, { tagKey })
  for (const warning of warnings) say(warningText(warning))
  for (const gap of gaps) say(gapText(gap))
  if (options.receipts !== undefined) {
    for (const { bundle, decision } of entries) if (bundle !== undefined) writeFileSync(join(options.receipts, `${toHex(decision.request)}.receipt`), `${toHex(encode(receiptBundle, bundle))}\n`)
  }
  if (options.proof !== undefined) {
    const { text } = await getProof(client, { transaction: entries[0]!.decision.request })
    writeFileSync(options.proof, text, { mode: 0o600, flag: 'wx' })
    say(`saved the proof; anyone can check it offline with: stele verify proof ${options.proof} --genesis FILE`)
  }
  return { entries, next }
}

function entryJson(entry: DescribedEntry): object {
  const { height, timeMs, decision, opened, details, detailsState, bundle, requester, count, sentence, outage } = entry
  return {
    height, timeMs: timeMs ?? null, final: bundle !== undefined, institution: requester?.memberName ?? null, detailsState, details: details ?? null, decision: toJson(decisionEvent, decision),
    sentence, requester, count, capacity: capacityOf(entry), opened: opened === undefined ? null : toJson(openedEvent, opened), ...(outage && { outage }),
  }
}
