/** Looks a code up in the built-in tables and in an institution's own lists. */
import type { Sensitivity } from '../fhir/sensitivity-table.ts'
import { guessSystems, normaliseSystem, type CodeSystem, type CodeUse } from './code-systems.ts'
import { ATC } from './data/atc.ts'
import { CPT } from './data/cpt.ts'
import { ICD_10, ICD_10_PCS } from './data/icd-10.ts'
import { ICD_11 } from './data/icd-11.ts'
import { ICD_9, ICD_9_PROCEDURES } from './data/icd-9.ts'
import { LOINC } from './data/loinc.ts'
import { RXNORM } from './data/rxnorm.ts'
import { SNOMED } from './data/snomed.ts'
import type { BySensitivity, CodeTable } from './data/table.ts'
import type { CodeList } from './lists.ts'
import { ruleOf, type Rule } from './verdict.ts'

export const CODE_TABLES: Readonly<Record<CodeSystem, CodeTable>> = {
  snomed: SNOMED,
  loinc: LOINC,
  rxnorm: RXNORM,
  atc: ATC,
  cpt: CPT,
  'icd-9': ICD_9,
  'icd-9-procedures': ICD_9_PROCEDURES,
  'icd-10': ICD_10,
  'icd-10-pcs': ICD_10_PCS,
  'icd-11': ICD_11,
}

/**
 * Returns the sensitivity rules that apply to a code. `use` tells codes of one shape apart:
 * ICD-9-CM has one URI for diagnoses and procedures.
 */
export type FindCode = (system: string | undefined, code: string, use: CodeUse) => Rule[]

const PREFIX_LENGTH_MAX = 8

interface Index {
  readonly codes: ReadonlyMap<string, readonly Rule[]>
  readonly prefixes: ReadonlyMap<string, readonly Rule[]>
}

const indexes = new Map<string, Index>()

export function createCodeFinder(lists: readonly CodeList[]): FindCode {
  const institutionIndexes = indexLists(lists)
  return (system, written, use) => {
    const procedure = use === 'procedure'
    const code = written.trim().toUpperCase()
    const named = system === undefined ? undefined : normaliseSystem(system)
    const systems: string[] = named === undefined ? [] : [named]
    if (named === undefined || named.startsWith('local:'))
      systems.push(...guessSystems(code, named !== undefined, use))
    const rules: Rule[] = []
    for (const name of systems) {
      for (const { table, part } of splitCodes(name, code, procedure))
        for (const rule of lookUp(table, part)) rules.push(rule)
    }
    for (const [name, index] of institutionIndexes) {
      if (named !== undefined && !systems.includes(name)) continue
      for (const { part } of splitCodes(name, code, procedure)) {
        rules.push(...(index.codes.get(part) ?? []))
        // Without a system, a short prefix would match nearly anything.
        if (!systems.includes(name)) continue
        for (let length = Math.min(part.length, 200); length > 0; length--)
          rules.push(...(index.prefixes.get(part.slice(0, length)) ?? []))
      }
    }
    return rules
  }
}

/** The table and the bare form of each code in an upper-case value, which may combine several. */
function splitCodes(
  table: string,
  code: string,
  procedure: boolean,
): { table: string; part: string }[] {
  if (table === 'snomed') return (code.match(/\d+/g) ?? []).map((part) => ({ table, part }))
  if (table === 'icd-9') {
    const isProcedure = /^\d\d\./.test(code) || (procedure && /^\d{2,4}$/.test(code))
    if (isProcedure) return [{ table: 'icd-9-procedures', part: withoutPunctuation(table, code) }]
    // Spreadsheets drop the leading zero of 042.
    const padded = /^\d\d$/.test(code) ? `0${code}` : code
    return [{ table, part: withoutPunctuation(table, padded) }]
  }
  if (table === 'icd-10' || table === 'icd-11')
    return code
      .split(/[\s&/+,;]+/)
      .map((part) => ({ table, part: withoutPunctuation(table, part) }))
  // A modifier may follow: 90834-95.
  if (table === 'cpt') return [{ table, part: code.slice(0, 5) }]
  return [{ table, part: withoutPunctuation(table, code) }]
}

function withoutPunctuation(system: string, code: string): string {
  return system.startsWith('icd-') || system === 'atc' ? code.replace(/[^\dA-Z]/g, '') : code
}

/** Looks a code up in a built-in table: exactly, or else by its longest listed prefix. */
function lookUp(system: string, code: string): readonly Rule[] {
  if (!Object.hasOwn(CODE_TABLES, system)) return []
  if (!indexes.has(system)) indexes.set(system, indexTable(CODE_TABLES[system as CodeSystem]))
  const { codes, prefixes } = indexes.get(system)!
  let rules = codes.get(code)
  for (
    let length = Math.min(code.length, PREFIX_LENGTH_MAX);
    rules === undefined && length > 0 && prefixes.size > 0;
    length--
  ) {
    rules = prefixes.get(code.slice(0, length))
  }
  return rules ?? []
}

function indexTable(table: CodeTable): Index {
  const read = (lists: BySensitivity = {}): Map<string, Rule[]> => {
    const rules = new Map<string, Rule[]>()
    for (const [sensitivity, list] of Object.entries(lists)) {
      const rule = ruleOf(sensitivity as Sensitivity)
      for (const item of expandItems(list)) append(rules, item, rule)
    }
    return rules
  }
  const prefixes = read(table.prefixes)
  for (const open of expandItems(table.except ?? '')) prefixes.set(open, [])
  return { codes: read(table.codes), prefixes }
}

function indexLists(lists: readonly CodeList[]): Map<string, Index> {
  const bySystem = new Map<string, { codes: Map<string, Rule[]>; prefixes: Map<string, Rule[]> }>()
  for (const list of lists) {
    const system = normaliseSystem(list.system)
    if (!bySystem.has(system)) bySystem.set(system, { codes: new Map(), prefixes: new Map() })
    for (const kind of ['codes', 'prefixes'] as const) {
      for (const item of list[kind])
        append(bySystem.get(system)![kind], withoutPunctuation(system, item.toUpperCase()), list)
    }
  }
  return bySystem
}

function append(rules: Map<string, Rule[]>, key: string, rule: Rule): void {
  rules.set(key, [...(rules.get(key) ?? []), rule])
}

/** The items of a table's list, with each range written out. */
export function expandItems(list: string): string[] {
  return (list.match(/\S+/g) ?? []).flatMap((item) => {
    if (!item.includes('..')) return item
    const [, stem, first, last] = /^(.*?)(\d+)\.\.\1(\d+)$/.exec(item)!
    return Array.from(
      { length: Number(last) - Number(first) + 1 },
      (_, step) => stem + String(Number(first) + step).padStart(first!.length, '0'),
    )
  })
}
