import { InvalidArgumentError, Option } from 'commander'
import type { Command } from 'commander'
import { certifyAttribute, decertifyAttribute, getBlock, getHead, getStateProof, publishDirectory, sendAndWait } from '../../../client/actions/index.ts'
import type { ConfirmedReceipt } from '../../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../../client/create-client.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import { ATTRIBUTES } from '../../../primitives/calls/attributes.ts'
import { accountRow, ENROLLED_KINDS } from '../../../primitives/calls/identity.ts'
import type { Account, AccountKey } from '../../../primitives/calls/identity.ts'
import { callSchema } from '../../../primitives/calls/index.ts'
import { decode } from '../../../primitives/codec.ts'
import type { Schema } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { ATTRIBUTE_NAME } from '../../../primitives/policy/policy.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { decodeTransaction } from '../../../primitives/transaction.ts'
import { readCard } from '../../../institution/enrolment/card-file.ts'
import { collect, integer, openDesk } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { enrol as enrolOnce, enrolPatient } from '../../../institution/enrolment/enrolment.ts'
import type { EnrolledKind } from '../../../institution/enrolment/enrolment.ts'
import { claimIdentity, requireTagKey } from '../../../institution/enrolment/identity-check.ts'
import { isEmptyIdentity, NO_IDENTITY } from '../../../custodian-api/patients/patient-identity.ts'
import { flushOrWarn } from '../../support/flush-index.ts'
import { print, printJson, say, suggest, table } from '../../support/output.ts'
import { identityText, patientOptions, statedIdentity } from '../../support/options/patient-options.ts'
import type { PatientOptions } from '../../support/options/patient-options.ts'
import { nameToPublish } from '../../support/options/staff-options.ts'
import { registerEnrolmentAnswers } from './enrolment-answers.ts'
import { registerGroup } from './group.ts'
import { registerReadBack } from './read-back.ts'
import { accountId } from '../../support/names/references.ts'
import { carryRefusals } from '../../../institution/enrolment/unclaimed.ts'
import { checkElsewhere } from '../../../institution/enrolment/identity-elsewhere.ts'
import { sayCheck } from './identity-checks.ts'
import { registerCheck } from './check.ts'
import { registerReview } from './review.ts'

const DAY_MS = 86_400_000
interface DeskOptions { readonly config: string; readonly rpc: readonly string[]; readonly json?: boolean }

export function register(program: Command): void {
  const identity = program.command('identity').description('enrol, certify and suspend accounts; patients confirm or dispute an enrolment').addHelpText('after', `
Examples:
  stele identity enrol --config city-hospital/custodian.yaml --kind patient --card ana.card
  stele identity certify --config city-hospital/custodian.yaml --account HEX --attribute role --value physician
  stele identity suspend --config city-hospital/custodian.yaml --account HEX`)
  institutionOptions(patientOptions(identity.command('enrol')
    .description('create an account from a person\'s enrolment card and print the account id')
    .addOption(new Option('--kind <kind>', 'kind of account').choices(ENROLLED_KINDS).makeOptionMandatory())
    .requiredOption('--card <file>', 'enrolment card from `stele wallet new`, or from `stele wallet card` for an existing account')))
    .option('--title <text>', 'job title of a staff member, published with --name')
    .addHelpText('after', `
Examples:
  stele identity enrol --config city-hospital/custodian.yaml --kind patient --card ana.card
  stele identity enrol --config city-hospital/custodian.yaml --kind patient --card ana.card \\
    --identifier 'https://hospital.example/mrn|4711' --name 'Ana Lima' --birth-date 1984-03-09
  stele identity enrol --config city-hospital/custodian.yaml --kind clinician --card rao.card --name 'Dr Rao'

For staff, --name is published in the institution's directory. See \`stele staff --help\`.

A patient's identifiers, name and birth date go to the custodian, never to the ledger. See
\`stele identity patient --help\`. An identifier of another account here, or of a patient who is
recorded as dead anywhere, stops the enrolment: see \`stele identity review --help\`.

The custodian must be running. It remembers each card, so enrolling the same card again returns
the same account, even after an interrupted attempt. It also stores a patient's tag key, which hides
record types and codes on the ledger.

If the custodian was restored from an older backup and lost a tag key, enrol a card from
\`stele wallet card\` to restore the key.`)
    .action(enrol)
  registerPatient(identity)
  registerReview(identity)
  registerCheck(identity)
  institutionOptions(identity.command('certify')
    .description('certify an account\'s role, specialty, organisation, licence or declared attribute')
    .requiredOption('--account <person>', 'name, account id or id prefix', accountId)
    .addOption(attributeOption())
    .requiredOption('--value <word>', 'its value, for example physician (role), cardiology (specialty) or active (licence)')
    .option('--days <n>', 'number of days the certification is valid', integer(1, 3650), 365))
    .addHelpText('after', `
Examples:
  stele identity certify --config city-hospital/custodian.yaml --account HEX --attribute role --value physician
  stele identity certify --config city-hospital/custodian.yaml --account HEX --attribute licence --value active --days 730`)
    .action(({ account, attribute, value, days, ...options }: DeskOptions & { account: Uint8Array; attribute: string; value: string; days: number }) => carryOut(options, (client) =>
      certifyAttribute(client, { account, attribute, value: attribute === 'organisation' ? Number(value) : value, untilMs: Date.now() + days * DAY_MS }).catch(asUsage), `${attribute} ${value} certified for ${days} days`))
  institutionOptions(identity.command('decertify')
    .description('withdraw an attribute that this institution has certified')
    .requiredOption('--account <person>', 'name, account id or id prefix', accountId)
    .addOption(attributeOption()))
    .addHelpText('after', `
Examples:
  stele identity decertify --config city-hospital/custodian.yaml --account HEX --attribute role

To record that a licence has ended, certify it as lapsed. A decertified licence counts as never
certified, and a policy may allow that.`)
    .action(({ account, attribute, ...options }: AccountOptions & { attribute: string }) => carryOut(options, (client) =>
      decertifyAttribute(client, { account, attribute }).catch(asUsage), `${attribute} is no longer certified`))
  registerGroup(identity)
  registerReadBack(identity)
  registerSuspension(identity)
  institutionOptions(identity.command('history')
    .description('list the account changes signed with the institution\'s operator key, for example after the key was stolen')
    .requiredOption('--since <height>', 'first block to search', integer(1, Number.MAX_SAFE_INTEGER)))
    .addHelpText('after', `
Examples:
  stele identity history --config city-hospital/custodian.yaml --since 1042

Suspend every account that you do not recognise, or that someone else certified or resumed.`)
    .action(history)
  registerEnrolmentAnswers(identity.commandsGroup('For a patient whose identifier another institution has enrolled:'))
}

/** The help lists the built-in attributes. The parser also takes any name that a policy could declare. */
function attributeOption(): Option {
  const parse = (name: string): string => {
    if (!ATTRIBUTE_NAME.test(name)) throw new InvalidArgumentError(`Expected ${ATTRIBUTES.join(', ')} or an attribute that the policy declares.`)
    return name
  }
  return new Option('--attribute <name>', 'an attribute that the policy declares, or a built-in one').choices(ATTRIBUTES).argParser(parse).makeOptionMandatory()
}

/** An unknown attribute is a usage error, although only the ledger knows the declared ones. */
function asUsage(cause: unknown): never {
  if (!(cause instanceof SteleError)) throw cause
  const rule = cause.code === 'UPGRADE_VOTE_MISSING' ? `must be one of ${ATTRIBUTES.join(', ')} until the members run \`stele member upgrade\`` : cause.details['path'] === 'attribute' && cause.details['rule']
  throw typeof rule === 'string' ? new SteleError({ code: 'USAGE_CHOICE', message: `--attribute ${rule}`, cause }) : cause
}

/** The state has no list of accounts by institution: the blocks are read. */
async function history({ since, ...options }: DeskOptions & { since: number }): Promise<void> {
  const desk = await openDesk(options)
  const { client } = desk
  const found: { height: number; call: string; account: string; what: string }[] = []
  try {
    const { committed } = await getHead(client)
    for (let height = since; height <= committed.height; height++) {
      const { transactions, receipts } = await getBlock(client, { height }, { bodies: true })
      for (const [i, bytes] of transactions!.entries()) {
        const { id, body } = decodeTransaction(fromHex(bytes), client.chain.id)
        const isDeclared = body.contract === 'policy' && body.call.endsWith('certify')
        if ((body.contract !== 'identity' && !isDeclared) || !equalBytes(body.account, client.signer().id) || decode(receiptSchema, fromHex(receipts![i]!)).code !== 'OK') continue
        const { account = id, kind, attribute } = decode(callSchema(body.contract, body.call) as Schema<{ account?: Uint8Array; kind?: string; attribute?: string }>, body.args)
        found.push({ height, call: body.call, account: toHex(account), what: isDeclared ? 'declared attribute' : kind ?? attribute ?? '' })
      }
    }
  } finally {
    await desk.close()
  }
  if (options.json === true) return printJson(found)
  print(table([['BLOCK', 'CALL', 'ACCOUNT', 'WHAT'], ...found.map(({ height, call, account, what }) => [String(height), call, account, what])]))
}

interface AccountOptions extends DeskOptions { readonly account: Uint8Array }

function registerPatient(identity: Command): void {
  const command = identity.command('patient')
    .description('show or state the identifiers, names and birth date of a patient account')
    .requiredOption('--account <patient>', 'the patient\'s name, identifier or account id', accountId)
  institutionOptions(patientOptions(command)
    .addOption(new Option('--replace', 'forget the account\'s present details, and keep only those given').conflicts('samePerson'))
    .option('--deceased', 'record that the patient has died; enrolling one of their identifiers then needs a review')
    .option('--no-deceased', 'take back a death that was recorded by mistake')
    .option('--forget-labels', 'stop applying the labels of earlier imports to later ones; stored records keep their levels'))
    .addHelpText('after', `
Examples:
  stele identity patient --config city-hospital/custodian.yaml --account HEX
  stele identity patient --config city-hospital/custodian.yaml --account HEX \\
    --identifier 'https://hospital.example/mrn|4711' --name 'Ana Lima' --birth-date 1984-03-09

The custodian stores these details encrypted and off the ledger. \`stele record put\` uses them to find
each patient's account in a bulk export, and to refuse another person's data. An account without
details learns them from its first import.`)
    .action(patient)
}

async function patient({ account, replace, forgetLabels, deceased, ...options }: AccountOptions & PatientOptions & { readonly replace?: boolean; readonly forgetLabels?: boolean; readonly deceased?: boolean }): Promise<void> {
  const desk = await openDesk(options)
  try {
    await requireTagKey(desk.door, account)
    const mode = replace === true ? 'replace' : options.samePerson === true ? 'confirm' : 'add'
    await claimIdentity(desk.door, account, { ...statedIdentity(options), deceased: deceased === true }, mode)
    if (deceased === false) await desk.door.claimIdentity(account, NO_IDENTITY, 'alive')
    if (forgetLabels === true) await desk.door.forgetLabels(account)
    const isStated = replace === true || deceased !== undefined || !isEmptyIdentity(statedIdentity(options))
    const isBackedUp = (isStated || forgetLabels === true) && await backUpOrWarn(desk, account)
    if (isStated && isBackedUp) await flushOrWarn(desk)
    if (options.identifier !== undefined) sayCheck(await checkElsewhere(desk, account))
    const known = await desk.door.identity(account)
    if (options.json === true) printJson({ account, ...known })
    else print(`${identityText(known)}\n\naccount ${toHex(account)}`)
  } finally {
    await desk.close()
  }
}

/** Enrolment needs fewer nodes than a backup, so it must not fail for want of one. After a failure, waiting for the index would take minutes and fail too. */
async function backUpOrWarn({ door }: Awaited<ReturnType<typeof openDesk>>, account: Uint8Array): Promise<boolean> {
  return door.backUp(account).then(() => true, (error: unknown) => {
    if (!(error instanceof SteleError) || error.code === 'CUSTODIAN_LEAVING') throw error
    say(`warning: this patient's details are not backed up yet (${String(error.details['reason'] ?? error.code)}); the custodian keeps trying`)
    return false
  })
}

/** What an institution does at once when a key of an account is stolen, and afterwards. */
function registerSuspension(identity: Command): void {
  const command = (name: string, description: string): Command => institutionOptions(identity.command(name).description(description).requiredOption('--account <person>', 'name, account id or id prefix', accountId))
  command('suspend', 'suspend an account immediately, for example after its key was stolen')
    .addHelpText('after', `
Examples:
  stele identity suspend --config city-hospital/custodian.yaml --account HEX

A suspended account cannot request access or grant consent, and its consents do not apply. It can
still revoke consents. \`stele identity resume\` ends the suspension.

A wallet contains the keys of all of a person's accounts. If it is stolen, each institution must
suspend its account, and the person must create a new wallet.

If the enrolling institution has left the network, each other one can suspend the account once.`)
    .action(({ account, ...options }: AccountOptions) => carryOut(options, (client) =>
      sendAndWait(client, { contract: 'identity', call: 'suspend', args: { account } }), 'suspended; the account cannot request access or grant consent until it is resumed'))
  command('resume', 'reactivate a suspended account, optionally removing keys that a thief stole or added')
    .option('--without <hex...>', 'keys to remove, as listed by `stele identity keys`', collect(accountKey))
    .addHelpText('after', `
Examples:
  stele identity keys --config city-hospital/custodian.yaml --account HEX
  stele identity resume --config city-hospital/custodian.yaml --account HEX --without KEY

Removing a key ends a patient's guardians and representatives, and pauses the earlier consents until
the patient runs \`stele wallet review --confirm\`.`)
    .action(({ account, without = [], ...options }: AccountOptions & { readonly without?: AccountKey[] }) => carryOut(options, (client) =>
      sendAndWait(client, { contract: 'identity', call: 'resume', args: { account, without } }), 'resumed'))
  command('keys', 'list an account\'s keys and the block from which each is valid')
    .addHelpText('after', `
Examples:
  stele identity keys --config city-hospital/custodian.yaml --account HEX

After a theft, suspend the account first, and check that the list is from that block or a later one.
Until the suspension, a thief can add more keys.`)
    .action(async ({ account, ...options }: AccountOptions) => {
      const desk = await openDesk(options)
      // Proven: a node could leave out the key that a thief added, and the account be resumed with it.
      const { value, height } = await getStateProof(desk.client, { kind: 'account', id: account }).finally(() => desk.close())
      if (value === undefined) throw new SteleError({ code: 'RPC_NOT_FOUND', message: 'there is no such account', details: { account: toHex(account), height } })
      const { kind, suspended, ...row } = decode(accountRow, value)
      const listed = (keys: Account['signKeys']) => keys.map(({ key, from }) => ({ key: toHex(key), from: Number(from) }))
      const [signKeys, sealKeys] = [listed(row.signKeys), listed(row.sealKeys)]
      if (options.json === true) return printJson({ kind, suspended, height, signKeys, sealKeys })
      print(`${kind}${suspended ? ', suspended' : ''}, at block ${height}`)
      for (const [use, keys] of [['signs', signKeys], ['opens', sealKeys]] as const) for (const { key, from } of keys) print(`${use}  ${key}  from block ${from}`)
    })
}

/** Has a transaction of the institution sent, and tells what it did. */
async function carryOut(options: DeskOptions, send: (client: Client) => Promise<ConfirmedReceipt>, text: string): Promise<void> {
  const desk = await openDesk(options)
  const { id, height } = await send(desk.client).finally(() => desk.close())
  if (options.json === true) printJson({ transaction: toHex(id), height })
  else print(`${text} (block ${height})`)
}

/** Signing keys have an algorithm byte before them, keys to which others seal have none. */
function accountKey(value: string): AccountKey {
  if (!/^(?:[0-9a-f]{2})?[0-9a-f]{64}$/.test(value)) throw new InvalidArgumentError('Expected a key as listed by `stele identity keys`.')
  return { kind: value.length === 64 ? 'seal' : 'sign', value: fromHex(value) }
}

async function enrol({ kind, card: path, ...options }: DeskOptions & PatientOptions & { kind: EnrolledKind; card: string; title?: string }): Promise<void> {
  const staff = nameToPublish(kind, options)
  const stated = statedIdentity(staff === undefined ? options : { ...options, name: [] })
  if (kind !== 'patient' && !isEmptyIdentity(stated)) throw new SteleError({ code: 'USAGE_CHOICE', message: '--identifier and --birth-date are only for --kind patient' })
  const card = await readCard(path)
  const desk = await openDesk(options)
  const enrolling = isEmptyIdentity(stated) ? enrolOnce(desk, kind, card) : enrolPatient(desk, card, stated, options.samePerson === true).then(async ({ elsewhere, ...enrolled }) => {
    sayCheck(elsewhere)
    await carryRefusals(desk, enrolled.account)
    return enrolled
  })
  const { account, height, isNew } = await enrolling.then(async (enrolled) => {
    const isBackedUp = kind === 'patient' && await backUpOrWarn(desk, enrolled.account)
    if (isBackedUp && stated.identifiers.length > 0) await flushOrWarn(desk)
    if (staff === undefined) return enrolled
    await publishDirectory(desk.client, { add: [{ account: enrolled.account, ...staff }] }).catch((error: unknown) => {
      say(`the account is enrolled, but its name is not published; finish with \`stele staff add --account ${toHex(enrolled.account)} --name NAME\``)
      throw error
    })
    return enrolled
  }).finally(() => desk.close())
  if (!isNew) say('note: this card was already enrolled; it keeps its account')
  if (options.json === true) printJson({ account: toHex(account), height })
  else {
    print(toHex(account))
    suggest(`delete ${path} and give the person this account id; they save it with: stele wallet enrolled --wallet FILE --account ${toHex(account)}`)
  }
}
