/** Fields and notes that several of the clinician's forms share. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { FindPatientInput, SearchResult } from 'stele'
import { useNetwork } from '../app/session.ts'
import { withPlaceNames } from '../chart/sources.ts'
import { text } from '../text/staff/clinician.ts'
import { Field, type Option } from '../ui/form.tsx'
import { Note } from '../ui/page.tsx'
import { UserError } from '../ui/states.tsx'
import { placesOf, REASON_MAX, type Use } from './target.ts'
import { useNumberKind } from './number-kind.tsx'
import { PurposeField } from './purpose-field.tsx'

const SAMPLE_SYSTEM = 'urn:example:mrn'

export const optionsOf = <K extends string>(table: Readonly<Record<K, string>>): Option<K>[] =>
  Object.entries<string>(table).map(([value, label]) => ({ value: value as K, label }))

export function ReasonField(props: {
  readonly value: string
  readonly onInput: (reason: string) => void
}): JSX.Element {
  return <Field label={text.reason} hint={text.reasonHint} maxLength={REASON_MAX} {...props} />
}

/** Keeps what the reader chose before, if that purpose is among those offered. */
export function firstUse(purposes: readonly Use['purpose'][], before: Use | undefined): Use {
  const purpose = purposes.find((each) => each === before?.purpose) ?? purposes[0]!
  return { purpose, reason: before?.reason ?? '' }
}

export const NotAllowed = (): JSX.Element => <Note tone="warning">{text.notAllowed}</Note>

export function UseFields(props: {
  readonly use: Use
  readonly purposes: readonly Use['purpose'][]
  readonly onChange: (use: Use) => void
}): JSX.Element {
  const { use, purposes, onChange } = props
  return (
    <>
      <PurposeField
        purposes={purposes}
        value={use.purpose}
        onChange={(purpose) => onChange({ ...use, purpose })}
      />
      <ReasonField value={use.reason} onInput={(reason) => onChange({ ...use, reason })} />
    </>
  )
}

export type SoughtNumber = Pick<FindPatientInput, 'hospitals'> & { readonly identifier: string }

/** The fields of an identifier. `value` gives them as a lookup takes them, or throws what is missing. */
export function useIdentifier(): { readonly fields: JSX.Element; value(): SoughtNumber } {
  const network = useNetwork()
  const { hasSamples = false, institutions, departed = [] } = network.settings
  const hospitals = [...institutions, ...departed]
  const { fields: kindFields, kind: system } = useNumberKind([
    ...(hasSamples ? [{ value: SAMPLE_SYSTEM, label: text.sampleSystem }] : []),
    ...hospitals.map(({ member, name }) => ({ value: String(member), label: text.numberAt(name) })),
  ])
  const [number, setNumber] = useState('')
  const fields = (
    <>
      {kindFields}
      <Field label={text.number} value={number} onInput={setNumber} maxLength={200} />
    </>
  )
  function value(): SoughtNumber {
    if (system === '' || number.trim() === '') throw new UserError(text.numberNeeded)
    const hospital = hospitals.find(({ member }) => String(member) === system)
    if (hospital === undefined) return { identifier: `${system}|${number.trim()}` }
    // A departed member's patients are in its successor's index.
    return { identifier: number.trim(), hospitals: [network.institution(hospital.member).member] }
  }
  return { fields, value }
}

export function SearchGaps(props: Pick<SearchResult, 'failed' | 'unindexed'>): JSX.Element {
  const network = useNetwork()
  const [failed, unindexed] = [props.failed, props.unindexed].map((list) =>
    placesOf(
      withPlaceNames(
        network,
        list.map((source) => ({ source })),
      ),
    ),
  )
  return (
    <>
      {failed && <Note tone="warning">{text.notSearched(failed)}</Note>}
      {unindexed && <p class="muted">{text.unindexed(unindexed)}</p>}
    </>
  )
}
