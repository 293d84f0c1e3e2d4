/** `stele custody losses` and `accept-loss`: list the records that cannot be opened, and give them up. */
import { mkdir } from 'node:fs/promises'
import type { Command } from 'commander'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import type { CustodianConfig } from '../../../custodian-api/config/config.ts'
import { writeRecoveryMark } from '../../../custodian/backup/recovery-mark.ts'
import { mustOwnData } from '../../../host/files.ts'
import { openInstitution, type Institution } from '../../../institution/core/institution.ts'
import type {
  CustodianFiles,
  DamagedPack,
  Loss,
  LostRecord,
} from '../../../institution/charts/lost-records.ts'
import { awaitsRecovery } from '../../../institution/core/retry.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { LOSS_PROTOCOL, runsProtocol } from '../../../primitives/protocol.ts'
import { retry } from '../../../primitives/async/retry.ts'
import { operatorPassphrase } from '../../support/command-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { SECOND_ACCOUNT_WARNING } from '../../support/text/custody-text.ts'
import { plain, print, printJson, say, table } from '../../support/output.ts'
import { custodyCommand, heightNow, withKeys, type CustodyOptions } from './custody-recover.ts'

const AT_ONCE = 16
const PROGRESS_MS = 2_000
/** A running custodian that lacked patients notices an accepted loss within 5 seconds. */
const UNTIL_IT_ANSWERS = { when: awaitsRecovery, attempts: 20, pauseMs: 500 } as const

interface Site {
  readonly config: CustodianConfig
  readonly passphrase: string
  readonly institution: Institution
}

export function registerLosses(custody: Command): void {
  institutionOptions(custody.command('losses'))
    .description('list the records that cannot be opened, by patient, source and time')
    .option('--source <name...>', 'names that imports gave with --source, to recognise them', [])
    .addHelpText(
      'after',
      `
Examples:
  stele custody losses --config city-hospital/custodian.yaml

A record leaves the list when it is sent again or withdrawn.
While the custodian is stopped, run it as the custodian's user.`,
    )
    .action(list)
  institutionOptions(custody.command('accept-loss'))
    .description('give up the records, patients and keys that cannot be recovered')
    .option('--yes', 'accept that each lost patient gets a second account')
    .addHelpText(
      'after',
      `
Examples:
  stele custody accept-loss --config city-hospital/custodian.yaml --yes

Run it as the custodian's user, and then restart the custodian. Readers are told that these records
are lost, and sources can send them again. It deletes nothing, so a later recovery can still bring
the keys back. It is safe to repeat.

A patient's consents do not apply to her second account. Her refusals do, on protocol 5,
unless release 0.3.0 or earlier enrolled her.
Hold back her messages first; see docs/operators/lost-records.md#patients-without-a-tag-key.`,
    )
    .action(accept)
}

async function withSite<T>(options: CustodyOptions, task: (site: Site) => Promise<T>): Promise<T> {
  const { loadCustodianConfig } = await import('../../../custodian-api/config/config.ts')
  const config = loadCustodianConfig(options.config)
  const passphrase = await operatorPassphrase(config)
  const institution = await openInstitution(config, passphrase, options.rpc)
  return task({ config, passphrase, institution }).finally(() => institution.close())
}

async function scan({ institution }: Site): Promise<DamagedPack[]> {
  const { findDamagedPacks } = await import('../../../institution/charts/lost-records.ts')
  let shownAt = performance.now()
  return findDamagedPacks(institution.client, (ratio) => {
    if (performance.now() - shownAt < PROGRESS_MS) return
    shownAt = performance.now()
    say(`checked ${Math.floor(100 * ratio)} % of the packs`)
  })
}

/** Compares damaged packs with the running custodian or, as during a restore, with its folder. */
async function withLosses<T>(
  { config, passphrase, institution: { client, custodian } }: Site,
  damaged: readonly DamagedPack[],
  task: (losses: readonly Loss[], custodian: CustodianFiles) => Promise<T>,
): Promise<T> {
  const { assessLoss } = await import('../../../institution/charts/lost-records.ts')
  const run = async (custodian: CustodianFiles): Promise<T> => {
    const losses: Loss[] = []
    await forEachBounded(damaged, AT_ONCE, async (each) => {
      losses.push(await assessLoss(client, custodian, each))
    })
    return task(losses, custodian)
  }
  try {
    return await retry(() => run(custodian), UNTIL_IT_ANSWERS)
  } catch (error) {
    if (errorCode(error) !== 'CUSTODIAN_UNREACHABLE' || config.remote !== undefined) throw error
  }
  mustOwnData(config.dataDir)
  const { masterKeyOf } = await import('../../../custodian/stores/master-key.ts')
  return withKeys(config, await masterKeyOf(config, passphrase), (keys) =>
    run({
      giveUpAccount: (subject) => keys.tombstones.add(subject),
      identity: (subject) => keys.patients.identity(subject),
      packNotes: async (pack) => [...((await keys.packs.getIntact(pack))?.entries ?? [])],
      tagKey: (subject) => keys.tagKey(subject),
    }),
  )
}

/** What could still bring back packs whose loss is not accepted yet. */
function remediesFor(damaged: readonly DamagedPack[], options: CustodyOptions): string[] {
  const open = damaged.filter(({ entries, lacksShares, withoutCiphertext }) =>
    entries.some(
      ({ slot, accepted }) => !accepted && (lacksShares || withoutCiphertext.includes(slot)),
    ),
  )
  const nodes = [...new Set(open.flatMap(({ awaited }) => awaited))]
  if (nodes.length > 0)
    return [`bring back these nodes, which may have what is missing: ${nodes.join(', ')}`]
  return open
    .filter(({ undoable }) => undoable)
    .map(
      ({ pack }) =>
        `go back to the old packs: ${custodyCommand(options, 'undo-compaction', '--pack', pack)}`,
    )
}

function formatPatient(records: readonly LostRecord[]): string {
  const { subject, identifiers } = records[0]!
  const rows = records.map(({ storedAt, source, writer, type, state, record }) =>
    [storedAt, source, writer, type, state, record].map((cell) => plain(cell ?? '-')),
  )
  const heading = ['STORED', 'SOURCE', 'WRITER', 'TYPE', 'STATE', 'RECORD']
  return `${plain(['chart', subject, ...identifiers].join(' '))}\n${table([heading, ...rows])}`
}

function list(options: CustodyOptions & { readonly source: string[] }): Promise<void> {
  return withSite(options, async (site) => {
    const { describeLosses } = await import('../../../institution/charts/lost-records.ts')
    const damaged = await scan(site)
    const items = await withLosses(site, damaged, (losses, custodian) =>
      describeLosses(site.institution, custodian, losses, options.source),
    )
    const patients = [...Map.groupBy(items, ({ subject }) => subject).values()]
    if (options.json === true) printJson({ items })
    else print(patients.map(formatPatient).join('\n\n') || 'no record is lost')
    for (const remedy of remediesFor(damaged, options)) say(remedy)
    if (items.some(({ state }) => state === 'lost'))
      say(
        `${SECOND_ACCOUNT_WARNING}\nbefore the sources send these again, run: ${custodyCommand(options, 'accept-loss', '--yes')}`,
      )
  })
}

/** Makes the ledger say what was found, also of a pack that opens again. Returns how many are lost. */
async function publish({ client }: Institution, losses: readonly Loss[]): Promise<number> {
  await forEachBounded(losses, AT_ONCE, async ({ damaged, lacksKeys, entries }) => {
    const acceptedCount = damaged.entries.filter(({ accepted }) => accepted).length
    if (entries.length === acceptedCount && entries.every(({ accepted }) => accepted)) return
    const args = {
      pack: fromHex(damaged.pack),
      dealing: lacksKeys ? damaged.dealing : null,
      slots: [...damaged.withoutCiphertext],
    }
    await sendAndWait(client, { contract: 'charts', call: 'acceptLoss', args })
  })
  return losses.filter(({ entries }) => entries.length > 0).length
}

async function giveUpAccounts(custodian: CustodianFiles, losses: readonly Loss[]): Promise<void> {
  for (const subject of [...new Set(losses.map(({ damaged }) => damaged.subject))].map(fromHex))
    if ((await custodian.tagKey(subject)) === undefined) await custodian.giveUpAccount(subject)
}

async function accept(options: CustodyOptions & { readonly yes?: boolean }): Promise<void> {
  const message = `each patient who is still missing would get a second account; add --yes to accept that. ${SECOND_ACCOUNT_WARNING}`
  if (options.yes !== true) throw new SteleError({ code: 'USAGE_NOT_CONFIRMED', message })
  await withSite(options, async (site) => {
    const {
      config: { dataDir },
      institution,
    } = site
    mustOwnData(dataDir)
    const height = await heightNow(institution)
    const membership = await institution.client.call('cluster_membership', {})
    const damaged = runsProtocol(membership, LOSS_PROTOCOL) ? await scan(site) : undefined
    const remedies = remediesFor(damaged ?? [], options)
    if (remedies.length > 0)
      throw new SteleError({ code: 'CUSTODY_LOSS_UNCERTAIN', message: remedies.join('; ') })
    await mkdir(dataDir, { recursive: true, mode: 0o700 })
    await writeRecoveryMark(dataDir, height)
    const packs = await withLosses(site, damaged ?? [], async (losses, custodian) => {
      await giveUpAccounts(custodian, losses)
      return publish(institution, losses)
    })
    if (options.json === true) printJson({ height: Number(height), packs })
    else
      print(
        `keys that are missing up to block ${height} count as lost; restart the custodian if it runs`,
      )
    if (damaged === undefined)
      say(
        'warning: readers are told of a loss only under protocol 4; repeat this after the vote of `stele member upgrade`',
      )
    if (packs > 0)
      say(
        `packs that are lost: ${packs}. To list what to send again, run: ${custodyCommand(options, 'losses')}`,
      )
  })
}
