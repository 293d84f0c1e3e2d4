// What a patient, a resource and a read cost in bytes, memory and CPU time (docs/reference/performance.md#capacity).
import { cpSync, readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { openSite } from './site.ts'
import type { Site } from './site.ts'
import type { Cleanup } from '../cleanup.ts'
import { contentBytes, cpuSeconds, residentMiB, timeMs } from '../measure.ts'
import type { Sizes } from '../options.ts'
import type { Row, Unit } from '../report.ts'

/** Resources in a chart. */
const [SMALL, FULL] = [3, 155]

type Bytes = Readonly<Record<string, number>>
type Say = (text: string) => void

const row = (figure: string, unit: Unit, value: number): Row => ({ figure, unit, values: [value] })

export async function measureCapacity(
  { capacityPatients }: Sizes,
  cleanup: Cleanup,
  say: Say,
): Promise<Row[]> {
  const units = await measureUnits(await openSite(cleanup), Math.ceil(capacityPatients / 50), say)
  for (const { figure, values, unit } of units) say(`${figure}: ${values[0]!.toFixed(1)} ${unit}`)
  await cleanup.run()
  return [...units, ...(await measureGrowth(await openSite(cleanup), capacityPatients, say))]
}

/** On a network of its own, where the differences are not lost among many patients. */
async function measureUnits(site: Site, patients: number, say: Say): Promise<Row[]> {
  let before = await storedBytes(site)
  async function costOf(what: string, work: () => Promise<unknown>): Promise<Bytes> {
    say(what)
    const cpu = -totalCpu(site)
    await work()
    const spent = cpu + totalCpu(site)
    const after = await storedBytes(site)
    const added = Object.entries(after).map(([part, bytes]) => [part, bytes - before[part]!])
    before = after
    return { ...Object.fromEntries(added), CPU: 1000 * spent }
  }
  const per = (unit: string, count: number, cost: Bytes, base: Bytes = {}): Row[] =>
    Object.entries(cost).map(([part, value]) =>
      row(
        `${part} per ${unit}`,
        part === 'CPU' ? 'ms' : 'bytes',
        (value - (base[part] ?? 0)) / count,
      ),
    )
  let subjects: Uint8Array[] = []
  const small = await costOf('small charts', () => site.import(patients, SMALL))
  const full = await costOf('full charts', () => site.import(patients, FULL))
  const consenting = await costOf('patients with a consent', async () => {
    subjects = await site.importConsenting(patients, SMALL)
  })
  const reads = await costOf('chart reads', () => site.read(subjects, SMALL))
  const only = (parts: RegExp, rows: Row[]): Row[] =>
    rows.filter(({ figure }) => parts.test(figure))
  return [
    ...only(
      /^(?!mailbox|\w+ in disk)/,
      per('further resource', patients * (FULL - SMALL), full, small),
    ),
    ...only(/^(ledger|state)/, per('wallet and consent', patients, consenting, small)),
    ...only(/^(ledger|state|mailbox)/, per('chart read', patients, reads)),
  ]
}

async function measureGrowth(site: Site, first: number, say: Say): Promise<Row[]> {
  const rows: Row[] = []
  let stored = 0
  for (const patients of [first, 10 * first]) {
    const added = patients - stored
    const before = cpuOf(site)
    const ms = await timeMs(async () => {
      for (; stored < patients; stored += first / 4) {
        say(`${stored} of ${patients} patients, ${Math.round(totalCpu(site))} s of CPU`)
        await site.import(first / 4, SMALL)
      }
    })
    const add = (figure: string, unit: Unit, value: number): void => {
      rows.push(row(`${patients} patients: ${figure}`, unit, value))
      say(`${rows.at(-1)!.figure}: ${value.toFixed(1)} ${unit}`)
    }
    add('import, patients', '/s', (1000 * added) / ms)
    for (const [name, seconds] of Object.entries(cpuOf(site)))
      add(`${name} CPU per patient`, 'ms', (1000 * (seconds - before[name]!)) / added)
    add('node memory', 'MiB', residentMiB(site.network.nodes[0]!.process.pid))
    add('custodian memory', 'MiB', residentMiB(site.custodian.pid))
    for (const [part, bytes] of Object.entries(await storedBytes(site)))
      add(`${part} per patient`, 'bytes', bytes / patients)
    add('node memory after a restart', 'MiB', residentMiB(site.network.nodes[0]!.process.pid))
  }
  return rows
}

function cpuOf({ network, custodian }: Site): Record<string, number> {
  return {
    node: cpuSeconds(network.nodes[0]!.process.pid),
    custodian: cpuSeconds(custodian.pid),
    importer: cpuSeconds(process.pid),
  }
}

const totalCpu = (site: Site): number => Object.values(cpuOf(site)).reduce((a, b) => a + b)

/** Restarts the node, so that its state is on disk and can be copied. */
async function storedBytes({ network, custodian }: Site): Promise<Bytes> {
  const { data } = network.nodes[0]!.process
  await network.end(0, 'SIGTERM')
  const bytes: Record<string, number> = {
    ledger: contentBytes(join(data, 'ledger')),
    state: await compactedBytes(join(data, 'state'), join(network.directory, 'state-copy')),
  }
  const folders = { vault: join(data, 'vault'), shares: join(data, 'shares') }
  const others = { mailbox: join(data, 'mailbox'), custodian: custodian.data }
  for (const [part, folder] of Object.entries({ ...folders, ...others })) {
    const files = filesIn(folder)
    bytes[part] = files.reduce((sum, { size }) => sum + size, 0)
    bytes[`${part} in disk blocks`] = files.reduce((sum, { blocks }) => sum + 512 * blocks, 0)
  }
  await network.restart(0)
  await network.leader()
  return bytes
}

/** The size of a live LevelDB depends on when it last compacted, so a copy is compacted first. */
async function compactedBytes(state: string, copy: string): Promise<number> {
  cpSync(state, copy, { recursive: true })
  const marker = readdirSync(copy, { recursive: true, withFileTypes: true }).find(
    ({ name }) => name === 'CURRENT',
  )
  const database = new ClassicLevel<Buffer>(marker!.parentPath, { keyEncoding: 'buffer' })
  await database.open()
  await database.compactRange(Buffer.of(0), Buffer.alloc(64, 0xff))
  await database.close()
  const bytes = filesIn(copy).reduce((sum, { size }) => sum + size, 0)
  rmSync(copy, { recursive: true })
  return bytes
}

/** The custodian runs meanwhile, so a file may vanish. */
const filesIn = (folder: string) =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .flatMap(
      ({ parentPath, name }) => statSync(join(parentPath, name), { throwIfNoEntry: false }) ?? [],
    )
