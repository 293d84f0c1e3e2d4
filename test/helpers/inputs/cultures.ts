// Messages about one urine culture, in each way that laboratories tie a susceptibility to its organism.
import { at, order, oru } from './feed-messages.ts'
import { segment } from './hl7v2.ts'

export interface Isolate {
  readonly organism: string
  readonly drugs: readonly string[]
}

/** One version of the report. Its isolates are numbered from 1. */
export interface CultureVersion {
  readonly hour: number
  readonly status: string
  readonly isolates: readonly Isolate[]
}

export const LAYOUTS = [
  'same OBX-4',
  'dotted OBX-4',
  'position',
  'child order',
  'child order with a name',
  'child message',
  'child message with a name',
] as const
export type Layout = (typeof LAYOUTS)[number]

/** Makes a version's messages. Each susceptibility's value and note name its organism. */
export function cultureMessages(
  layout: Layout,
  { hour, status, isolates }: CultureVersion,
): string[] {
  let setId = 0
  const obx = (code: string, subId: string, value: string, more = {}): string =>
    segment('OBX', { 1: `${++setId}`, 2: 'ST', 3: code, 4: subId, 5: value, 11: status, ...more })
  const obr = (more = {}): string =>
    order(status, { 4: 'UC^Urine culture', 22: at(hour), 24: 'MB', ...more })
  const organismLine = ({ organism }: Isolate, index: number): string =>
    obx('ORG^Organism', layout === 'position' ? '' : `${index + 1}`, organism)
  const drugLines = ({ organism, drugs }: Isolate, subIdOf: (drug: string) => string): string[] =>
    drugs.flatMap((drug) => [
      obx(`${drug}^${drug}`, subIdOf(drug), `S for ${organism}`, { 8: 'S' }),
      `NTE|1||For ${organism}`,
    ])

  if (!layout.startsWith('child')) {
    const subIdOf = (number: number) => (drug: string) =>
      ({ 'same OBX-4': `${number}`, 'dotted OBX-4': `${number}.${drug.length}` })[layout] ?? ''
    const lines = isolates.flatMap((each, index) => [
      organismLine(each, index),
      ...drugLines(each, subIdOf(index + 1)),
    ])
    return [oru(hour, obr(), ...lines)]
  }
  const parent = [obr(), ...isolates.map(organismLine)]
  const children = isolates.flatMap((each, index) => {
    if (each.drugs.length === 0) return []
    setId = 0
    const name = layout.endsWith('name') ? `^${each.organism}` : ''
    const request = obr({
      4: 'MIC^Susceptibility',
      26: `ORG&Organism^${index + 1}${name}`,
      29: '^F1',
    })
    return [[request, ...drugLines(each, () => '')]]
  })
  if (layout.startsWith('child order')) return [oru(hour, ...parent, ...children.flat())]
  return [parent, ...children].map((segments) => oru(hour, ...segments))
}
