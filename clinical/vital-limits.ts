/** The limits at which Stele marks a vital sign. docs/reference/clinical/results.md cites their sources. */

export type VitalSign = 'pulse' | 'breathing' | 'oxygen' | 'systolic' | 'diastolic' | 'temperature'

/** A value at or beyond the limit is marked. The units are /min, %, mmHg and °C. */
export interface VitalLimit {
  readonly sign: VitalSign
  readonly side: 'low' | 'high'
  readonly value: number
  readonly source: 'NEWS2' | 'PEWS' | 'ACOG'
}

type Ranges = Partial<Record<VitalSign, readonly [low: number, high: number]>>

function toLimits(source: VitalLimit['source'], ranges: Ranges): VitalLimit[] {
  return Object.entries(ranges).flatMap(([name, [low, high]]): VitalLimit[] => [
    { sign: name as VitalSign, side: 'low', value: low, source },
    { sign: name as VitalSign, side: 'high', value: high, source },
  ])
}

const childLimits = (ranges: Ranges): VitalLimit[] =>
  toLimits('PEWS', { ...ranges, oxygen: [91, Infinity], temperature: [35.9, 38] })

const AGE_BANDS = [
  {
    fromYears: 0,
    limits: childLimits({ pulse: [79, 180], breathing: [9, 70], systolic: [49, 110] }),
  },
  {
    fromYears: 1,
    limits: childLimits({ pulse: [59, 170], breathing: [9, 60], systolic: [49, 130] }),
  },
  {
    fromYears: 5,
    limits: childLimits({ pulse: [59, 160], breathing: [9, 50], systolic: [69, 130] }),
  },
  {
    fromYears: 13,
    limits: childLimits({ pulse: [49, 130], breathing: [9, 40], systolic: [79, 140] }),
  },
  {
    fromYears: 18,
    limits: toLimits('NEWS2', {
      pulse: [40, 131],
      breathing: [8, 25],
      systolic: [90, 220],
      oxygen: [91, Infinity],
      temperature: [35, 39.1],
    }),
  },
]

export const PREGNANCY_LIMITS = toLimits('ACOG', { systolic: [0, 160], diastolic: [0, 110] })

export const isBeyond = (value: number, limit: VitalLimit): boolean =>
  limit.side === 'low' ? value <= limit.value : value >= limit.value

/** The outermost limits, beyond which a value is marked at every age. An adult's come first. */
const ANY_AGE = AGE_BANDS.toReversed()
  .flatMap(({ limits }) => limits)
  .filter((limit, _, all) =>
    all
      .filter(({ sign, side }) => sign === limit.sign && side === limit.side)
      .every((other) => isBeyond(limit.value, other)),
  )

/** The limits for the patient's age at a measurement. Either time may be unknown, and not finite. */
export function limitsAtAge(bornMs: number, measuredMs: number): readonly VitalLimit[] {
  const band = AGE_BANDS.findLast(({ fromYears }) => {
    const birthday = new Date(bornMs)
    birthday.setUTCFullYear(birthday.getUTCFullYear() + fromYears)
    return measuredMs >= birthday.getTime()
  })
  return band?.limits ?? ANY_AGE
}
