import { Option } from 'commander'
import type { Command } from 'commander'
import { getStateProof, grantConsent, listConsents, revokeConsent } from '../../../client/actions/index.ts'
import { compilePeriod, RESOURCE_TYPE_SYSTEM } from '../../../client/consent-choices.ts'
import { withTransport } from '../../../client/create-client.ts'
import type { Client } from '../../../client/create-client.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { directives } from '../../../contracts/consent/directives.ts'
import { consents } from '../../../contracts/consent/tables.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { ACTIONS, COARSE_CLASSES, CONFIDENTIALITIES } from '../../../primitives/calls/labels.ts'
import type { Action } from '../../../primitives/calls/labels.ts'
import { PURPOSES } from '../../../primitives/calls/purposes.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { decode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { RESOURCE_TYPES } from '../../../primitives/terminology/resource-types.ts'
import { integer, openPerson } from '../../support/command-options.ts'
import { personOptions } from '../../support/options/network-options.ts'
import { explainUnlisted, forOption, ownAccountsOf, wardAccountsOf, withPatient } from '../../support/consent-accounts.ts'
import type { AccountsOptions, ConsentAccount } from '../../support/consent-accounts.ts'
import { choicesOf, dataDateOptions, exceptionOptions, parseCodes } from './consent-options.ts'
import type { RuleOptions } from './consent-options.ts'
import { usage } from '../../support/usage.ts'
import { scopeCells, scopeOf } from './consent-scope.ts'
import { print, printJson, say, suggest, table } from '../../support/output.ts'
import { accountId, consentId, memberNumber } from '../../support/names/references.ts'
import { holderOf, hospitalName, isRelationGiven, openWholeWallet } from '../../support/patient-accounts.ts'
import type { HolderOptions } from '../../support/patient-accounts.ts'
import { registerAmend } from './amend.ts'
import { registerDeny } from './deny.ts'
import { saveChanges, type SaveOptions } from './directive.ts'
import { afterSingleGrant, allHospitalsOption, grantEverywhere, revokeEverywhere, warnOfCounterparts, warnOfRefusals } from './everywhere.ts'
import { registerAnonymous } from './anonymous.ts'
import { registerLiftLimits } from './lift-limits.ts'
import { registerImport } from './import.ts'
import { printDirectives, warnOfPolicy, type ListOptions } from './list.ts'
import { explainRevocation, revokeFor, warnOfExtensions } from './revoke.ts'

interface GrantOptions extends SaveOptions, HolderOptions, RuleOptions {
  readonly account?: Uint8Array
  readonly member?: number
  readonly group?: string
  readonly purpose: readonly Purpose[]
  readonly action?: readonly Action[]
}

export function register(program: Command): void {
  const consent = program.command('consent').description('grant, refuse, change and list consents; only the patient or a representative can sign them').addHelpText('after', `
Examples:
  stele consent grant --wallet ana.json --account HEX --type Observation --purpose TREAT --days 30
  stele consent deny --wallet ana.json --topic hiv
  stele consent list --wallet ana.json
  stele consent revoke HEX --wallet ana.json`)
  personOptions(forOption(exceptionOptions(dataDateOptions(consent.command('grant')
    .description('allow access to your records and print the consent id; without --type, --code or --class, the consent covers every kind of record')
    .option('--account <person>', 'grant access to this person: a name, an account id or an id prefix', accountId)
    .option('--member <member>', 'grant access to everyone enrolled by this institution, by name or number (instead of --account)', memberNumber)
    .option('--group <name>', 'with --member: only this group of its staff')
    .option('--type <name...>', 'only records of these FHIR resource types')
    .option('--code <system|code...>', 'only records with one of these codes, for example \'http://loinc.org|718-7\'')
    .addOption(new Option('--class <name...>', 'only records of these broad classes').choices(COARSE_CLASSES))
    .addOption(new Option('--purpose <code...>', 'allowed purposes, as HL7 purpose-of-use codes; TREAT is treatment, HRESCH is research').choices(PURPOSES).makeOptionMandatory())
    .addOption(new Option('--action <verb...>', 'allowed actions; write and append apply only to institutions (default: query and read)').choices(ACTIONS))
    .addOption(new Option('--confidentiality-max <level>', 'highest HL7 confidentiality level covered, from U (unrestricted) to V (very restricted) (default: N, normal)').choices(CONFIDENTIALITIES))
    .option('--from <day>', 'first day, as YYYY-MM-DD in UTC (default: today)')
    .option('--until <day>', 'last day, inclusive; give either this or --days')
    .option('--days <n>', 'duration in whole days; give either this or --until', integer(1, 36_525))
    .addOption(allHospitalsOption('grant it at every hospital of this wallet, and tell the grantee that these accounts are one person; safe to repeat'))
    .option('--name <text>', 'your name, sent encrypted to the grantee alone (default: from `stele wallet name`)')
    .option('--born <date>', 'your date of birth, sent with --name')))))
    .addHelpText('after', `
Examples:
  stele consent grant --wallet ana.json --account HEX --type Observation --purpose TREAT --days 30
  stele consent grant --wallet ana.json --account HEX --purpose TREAT --days 30 --all-hospitals --name "Ana Silva"
  stele consent grant --wallet ana.json --member 2 --class imaging --purpose TREAT --until 2027-03-31
  stele consent grant --as ana --account rao --purpose TREAT --days 90 --confidentiality-max R --except-topic psychiatry

With an --except or --data option, --group or --for, the consent is a directive. Its exceptions also
hold against your other consents for the same grantee, purposes and actions.`)
    .action(grant)
  registerDeny(consent)
  registerAnonymous(consent)
  registerAmend(consent)
  personOptions(forOption(consent.command('revoke')).description('revoke a consent or a refusal; once the revocation is final, no record key is released or delivered again under it').argument('[consent]', 'consent id or its prefix, from `stele consent list`', consentId))
    .addOption(new Option('--account <person>', 'instead of an id: revoke all consents of this person, at all your hospitals; refusals stay').argParser(accountId).conflicts('relation'))
    .addOption(new Option('--member <member>', 'the same for the consents of an institution').argParser(memberNumber).conflicts('relation'))
    .addOption(allHospitalsOption('also revoke the same consent at the other hospitals of this wallet; safe to repeat'))
    .addHelpText('after', '\nExamples:\n  stele consent revoke HEX --wallet ana.json\n  stele consent revoke HEX --all-hospitals --wallet ana.json\n  stele consent revoke --account rao --as ana\n\nPut the consent id before --rpc, which takes every word that follows it as a URL.')
    .action(async (id: Uint8Array | undefined, options: AccountsOptions & Pick<GrantOptions, 'account' | 'member'>, command: Command) => {
      const { account, member } = options
      if ([id, account, member].filter((each) => each !== undefined).length !== 1) throw new SteleError({ code: 'USAGE_CHOICE', message: 'give one of a consent id, --account and --member' })
      const target = id === undefined ? { grantee: account === undefined ? { member: member! } : { account } } : { consent: id }
      if (options.for !== undefined) return withPatient(options, command, async (patient) => explainRevocation(patient.person.client, patient.known, { target, revoked: await revokeFor(patient, target, options) }))
      const person = await (id === undefined || options.allHospitals === true ? openWholeWallet : openPerson)(options)
      const { client, wallet } = person
      if (id === undefined || options.allHospitals === true) {
        return revokeEverywhere(person, target, options).then((revoked) => explainRevocation(client, ownAccountsOf(wallet), { target, revoked })).finally(() => client.transport.close())
      }
      const { height } = await revokeConsent(client, id)
      // Said first: no node shall keep that from the person.
      if (options.json !== true) print(`revoked, final at block ${height}`)
      // The ledger takes a revocation of any id, so that a delayed grant finds it closed; a person who mistyped must not think that something has ended.
      const kind = await provenKind(client, id)
      if (kind === 'directive') await explainRevocation(client, ownAccountsOf(wallet), { target, revoked: [id] })
      else if (kind !== undefined) await warnOfExtensions(client, ownAccountsOf(wallet).filter(({ relation }) => relation === person.relation), [id])
      await warnOfCounterparts(person, id)
      await client.transport.close()
      if (kind === undefined) throw new SteleError({ code: 'CONSENT_NOT_FOUND', message: 'no node can prove that this account has a consent with this id', details: { consent: toHex(id), height } })
      if (options.json === true) printJson({ consent: toHex(id), status: 'revoked', height })
    })
  personOptions(forOption(consent.command('list')).description('list your consents and refusals, newest first').option('--directives', 'only consents with exceptions, refusals and imported Consents; --json lists these only with this option').addOption(allHospitalsOption('list those of every account in this wallet'))).addHelpText('after', `
Examples:
  stele consent list --wallet ana.json --genesis genesis.json`).action(list)
  registerLiftLimits(consent)
  registerImport(consent)
}

/** How long a node may take to prove a consent, ms. */
const PROOF_MS = 5_000

/** What any node proves this consent of the person to be: one that keeps it back decides nothing. */
async function provenKind(client: Client, id: Uint8Array): Promise<'grant' | 'directive' | undefined> {
  const proofs = client.transport.nodes().flatMap((node) => (['grant', 'directive'] as const).map(async (kind) => {
    const rows = kind === 'grant' ? consents : directives
    const { value } = await getStateProof(withTransport(client, node), { key: rows.keyOf(id) }, { timeoutMs: PROOF_MS, retries: 1 })
    if (value === undefined || !equalBytes(decode<{ patient: Uint8Array }>(rows.value as never, value).patient, client.signer().id)) throw new SteleError({ code: 'CONSENT_NOT_FOUND', message: 'there is no such consent' })
    return kind
  }))
  return Promise.any(proofs).catch(() => undefined)
}

/** A grant cannot have exceptions, and only the patient can sign one. */
async function grantAsDirective(options: GrantOptions, command: Command): Promise<void> {
  const { account, member, group } = options
  if (group !== undefined && member === undefined) throw usage('--group needs --member')
  if (options.exceptPerson !== undefined && member === undefined) throw usage('--except-person needs --member')
  if (options.for !== undefined && options.name !== undefined) throw usage('only the patient can send a name, so --name does not go with --for')
  // As for any grant, an end is required.
  compilePeriod(options, Date.now())
  const actors = [account === undefined ? { member: member!, ...(group !== undefined && { group }) } : { account }]
  const [choices, holder] = [{ ...choicesOf(options), effect: 'permit', actors } as const, holderOf(options)]
  await withPatient(options, command, (patient) => {
    const nowMs = patient.person.client.nowMs()
    return saveChanges(patient, { changes: patient.accounts.map((at) => ({ at, terms: compileDirective(choices, at.tags, nowMs) })), holder }, options)
  })
}

async function grant(options: GrantOptions, command: Command): Promise<void> {
  const { account, member, type, code, purpose, action, confidentialityMax, from, until, days } = options
  if ((account === undefined) === (member === undefined)) throw new SteleError({ code: 'USAGE_GRANTEE', message: 'give either --account or --member' })
  if ((choicesOf(options).exceptions ?? options.dataFrom ?? options.dataUntil ?? options.group ?? options.for) !== undefined) return grantAsDirective(options, command)
  const codes = parseCodes(code)
  const holder = holderOf(options)
  const choices = {
    grantee: account === undefined ? { member: member! } : { account }, purposes: purpose,
    ...(type && { types: type }), ...(codes && { codes }), ...(options.class && { classes: options.class }), ...(action && { actions: action }),
    ...(confidentialityMax && { confidentialityMax }), ...(from && { from }), ...(until && { until }), ...(days !== undefined && { days }),
  }
  const person = await (options.allHospitals === true ? openWholeWallet : openPerson)(options)
  if (options.allHospitals === true) return grantEverywhere(person, choices, holder, options)
  const tags = person.wallet.tags(person.relation)
  const known = tags.meanings().length
  const { consent, receipt } = await grantConsent(person.client, choices, tags)
  await person.remember(tags.meanings().slice(known))
  await afterSingleGrant(person, { consent, grantee: choices.grantee }, { holder, isChosen: isRelationGiven(command) })
  await warnOfRefusals(person, person.relation, consent, choices)
  await person.client.transport.close()
  if (options.json === true) printJson({ consent: toHex(consent), height: receipt.height })
  else {
    print(toHex(consent))
    suggest(`to revoke this consent later: stele consent revoke ${toHex(consent)} --wallet ${options.wallet}`)
  }
}

async function list(options: ListOptions): Promise<void> {
  const all = options.allHospitals === true
  const person = await (all || options.for !== undefined ? openWholeWallet : openPerson)(options)
  const { client, wallet, relation: chosen } = person
  try {
    const accounts = options.for === undefined ? ownAccountsOf(wallet).filter(({ relation }) => all || relation === chosen) : (await wardAccountsOf(person, options.for))[all ? 'known' : 'named']
    const shown = { ...options, allHospitals: all || accounts.length > 1 }
    if (options.directives !== true) await printGrants(client, accounts, shown).catch(explainUnlisted)
    await printDirectives(client, accounts, shown).catch(explainUnlisted)
    if (options.json !== true) await warnOfPolicy(client, accounts)
  } finally {
    await client.transport.close()
  }
}

async function printGrants(client: Client, accounts: readonly ConsentAccount[], options: ListOptions): Promise<void> {
  const all = options.allHospitals === true
  const consents = (await Promise.all(accounts.map(async ({ relation, member, patient, account, tags }) => {
    const listed = await listConsents(client, { account, patient })
    // The wallet file knows only what was granted with it. Types are few enough to try them all.
    for (const value of RESOURCE_TYPES) tags?.add({ kind: 'type', system: RESOURCE_TYPE_SYSTEM, value })
    const place = all ? { relation, hospital: await hospitalName(client, member) } : undefined
    return listed.map((consent) => ({ ...consent, ...scopeOf(consent, tags), ...place }))
  }))).flat()
  if (options.json === true) return printJson(consents)
  const rows = consents.map((consent) => {
    const { id, status, grantee, purposes, actions, until, confidentialityMax, classes } = consent
    return [id, status === 'active' && consent.ended ? 'ended' : status, grantee?.account ?? `member ${grantee?.member ?? '?'}`, purposes.join(','), actions.join(','), new Date(until).toISOString().slice(0, 16), confidentialityMax, classes.join(',') || 'all', ...scopeCells(consent), ...(all ? [consent.hospital!] : [])]
  })
  print(table([['CONSENT', 'STATUS', 'FOR', 'PURPOSES', 'ACTIONS', 'BEFORE (UTC)', 'LEVEL', 'CLASSES', 'TYPES', 'CODES', ...(all ? ['HOSPITAL'] : [])], ...rows]))
  if (consents.some(({ unknownTags }) => unknownTags > 0)) say('note: ? marks a restriction that this wallet cannot name; it was granted elsewhere, or the tag key is gone')
}
