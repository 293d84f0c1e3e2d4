/** Runs `stele anonymize` and `stele deidentify` of any checkout on tables of one row for each person. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const ALGORITHMS = ['local', 'hierarchy', 'strict', 'relaxed', 'datafly', 'full-domain']

export const FIRST_MAPPING = `version: 1
rows: Row
columns:
  - { name: born, path: born, take: year, role: quasi-identifier }
  - { name: sex, path: sex, role: quasi-identifier }
  - { name: reason, path: reason, role: sensitive }
  - { name: pulse, path: pulse, role: insensitive }
`

/** Three hundred made-up patients. */
function patients(): string {
  const rows = Array.from({ length: 300 }, (_, at) => {
    const born = new Date(Date.UTC(1945, 0, 1 + ((at * 7919) % 20_011))).toISOString().slice(0, 10)
    const reason = ['flu', 'gout', 'burn', 'cough', 'asthma'][(at * at + at) % 5]
    return [`P${1000 + at}`, born, 'FM'[(at % 7) % 2], reason, 55 + ((at * 13) % 40)].join()
  })
  return ['patient_id,born,sex,reason,pulse', ...rows, ''].join('\n')
}

const hashOf = (path: string): string =>
  createHash('sha256').update(readFileSync(path)).digest('hex')

/** Each command writes into a new folder under `scratch`. */
export function tablesBy(checkout: string, scratch: string) {
  const own = join(scratch, 'patients.csv')
  writeFileSync(own, patients())
  const newPath = (name: string): string => join(mkdtempSync(join(scratch, 'run-')), name)
  function run(...args: string[]) {
    const out = newPath('out.csv')
    const printed = execFileSync(join(checkout, 'node/stele'), [...args, '--out', out, '--json'], {
      encoding: 'utf8',
      stdio: 'pipe',
    })
    return { ...JSON.parse(printed), hash: hashOf(out) }
  }
  function anonymize(...args: string[]): string {
    const { hash, warnings } = run('anonymize', ...args, '--k', '5')
    return [hash, ...warnings.map(({ code }: { code: string }) => code)].join(' ')
  }
  return {
    patients: (algorithm: string): string =>
      anonymize(own, '--qi', 'born,sex', '--sensitive', 'reason', '--algorithm', algorithm),
    adult: (path: string, algorithm: string): string =>
      anonymize(
        ...[path, '--qi', 'sex,age,race,marital-status,education,native-country,workclass'],
        ...['--sensitive', 'salary-class', '--algorithm', algorithm],
      ),
    deidentify(mapping: string): { method: string; hash: string; proposedMapping?: string } {
      const path = newPath('mapping.yaml')
      writeFileSync(path, mapping)
      return run('deidentify', own, '--mapping', path, '--as-of', '2026-06-01')
    },
  }
}
