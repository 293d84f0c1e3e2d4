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

/** The longest prefix in a built-in table, and in an institution's list. */
const PREFIX_LENGTH_MAX = 8
const LISTED_PREFIX_LENGTH_MAX = 200
const CPT_LENGTH = 5

interface Index {
  readonly codes: ReadonlyMap<string, readonly Rule[]>
  readonly prefixes: ReadonlyMap<string, readonly Rule[]>
}

const builtInIndexes = new Map<string, Index>()

/** Returns the lookup in the built-in tables and then in the institution's `lists`. */
export function createCodeFinder(lists: readonly CodeList[]): FindCode {
  const institutionIndexes = indexLists(lists)
  return (system, rawCode, use) => {
    const isOfProcedure = use === 'procedure'
    const code = rawCode.trim().toUpperCase()
    const systems = candidateSystems(system, code, use)
    const rules: Rule[] = []
    for (const name of systems) {
      for (const { table, bareCode } of splitCodes(name, code, isOfProcedure))
        for (const rule of lookUp(table, bareCode)) rules.push(rule)
    }
    // A code without a system is looked up in all the institution's lists. A short prefix would
    // match nearly anything, so prefixes count only in the systems that the code may belong to.
    for (const [name, index] of institutionIndexes) {
      const isCandidate = systems.includes(name)
      if (system !== undefined && !isCandidate) continue
      for (const { bareCode } of splitCodes(name, code, isOfProcedure)) {
        rules.push(...(index.codes.get(bareCode) ?? []))
        if (isCandidate) rules.push(...rulesOfAllPrefixes(index, bareCode))
      }
    }
    return rules
  }
}

/** The systems that a code may belong to. If it has none or a local one, its shape tells. */
function candidateSystems(system: string | undefined, code: string, use: CodeUse): string[] {
  if (system === undefined) return guessSystems(code, { hasLocalSystem: false, use })
  const systemName = normaliseSystem(system)
  if (!systemName.startsWith('local:')) return [systemName]
  return [systemName, ...guessSystems(code, { hasLocalSystem: true, use })]
}

/** The rules of every listed prefix of a code, the longest first. */
function rulesOfAllPrefixes({ prefixes }: Index, code: string): Rule[] {
  const rules: Rule[] = []
  for (let length = Math.min(code.length, LISTED_PREFIX_LENGTH_MAX); length > 0; length--)
    rules.push(...(prefixes.get(code.slice(0, length)) ?? []))
  return rules
}

/** The table and the bare form of each code in an upper-case value, which may combine several. */
function splitCodes(
  table: string,
  code: string,
  isOfProcedure: boolean,
): { table: string; bareCode: string }[] {
  if (table === 'snomed') return (code.match(/\d+/g) ?? []).map((bareCode) => ({ table, bareCode }))
  if (table === 'icd-9') {
    // A procedure has two digits before its dot. Without the dot, only its element tells.
    const isProcedure = /^\d\d\./.test(code) || (isOfProcedure && /^\d{2,4}$/.test(code))
    if (isProcedure)
      return [{ table: 'icd-9-procedures', bareCode: withoutPunctuation(table, code) }]
    // Spreadsheets drop the leading zero of 042, so it is put back.
    const padded = /^\d\d$/.test(code) ? `0${code}` : code
    return [{ table, bareCode: withoutPunctuation(table, padded) }]
  }
  if (table === 'icd-10' || table === 'icd-11')
    return code
      .split(/[\s&/+,;]+/)
      .map((bareCode) => ({ table, bareCode: withoutPunctuation(table, bareCode) }))
  // A modifier may follow, as in 90834-95, so it is cut off.
  if (table === 'cpt') return [{ table, bareCode: code.slice(0, CPT_LENGTH) }]
  return [{ table, bareCode: withoutPunctuation(table, code) }]
}

function withoutPunctuation(system: string, code: string): string {
  return system.startsWith('icd-') || system === 'atc' ? code.replace(/[^\dA-Z]/g, '') : code
}

/** Looks a code up in a built-in table: exactly, or else by its longest listed prefix. */
function lookUp(system: string, code: string): readonly Rule[] {
  if (!Object.hasOwn(CODE_TABLES, system)) return []
  if (!builtInIndexes.has(system))
    builtInIndexes.set(system, indexTable(CODE_TABLES[system as CodeSystem]))
  const { codes, prefixes } = builtInIndexes.get(system)!
  const exact = codes.get(code)
  if (exact !== undefined) return exact
  if (prefixes.size === 0) return []
  for (let length = Math.min(code.length, PREFIX_LENGTH_MAX); length > 0; length--) {
    const rules = prefixes.get(code.slice(0, length))
    if (rules !== undefined) return rules
  }
  return []
}

/** Indexes the rules of a built-in table by code and by prefix. */
function indexTable(table: CodeTable): Index {
  const rulesByItem = (lists: BySensitivity = {}): Map<string, Rule[]> => {
    const rules = new Map<string, Rule[]>()
    for (const [sensitivity, list] of Object.entries(lists)) {
      const rule = ruleOf(sensitivity as Sensitivity)
      for (const item of expandItems(list)) append(rules, item, rule)
    }
    return rules
  }
  const prefixes = rulesByItem(table.prefixes)
  // An exception is a prefix without rules, which hides the shorter ones.
  for (const exception of expandItems(table.except ?? '')) prefixes.set(exception, [])
  return { codes: rulesByItem(table.codes), prefixes }
}

/** Indexes an institution's lists by code system, and within each by code and by prefix. */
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

/** The items of a table's list, with each range such as `F10..F19` written out. */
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
