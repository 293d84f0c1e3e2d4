/** Offers the kinds of number that the institution's patients have already. */
import { listNumberSystems, type NumberSystem } from 'stele/portal'
import { useNumberKind } from '../clinician/number-kind.tsx'
import { issuerName, text } from '../text/staff/clinician.ts'
import type { Option } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { useStaff } from './use-staff.ts'

function toOption({ system, shape }: NumberSystem): Option<string> {
  return { value: system, label: text.numberLike(shape, issuerName(system)) }
}

export function useOwnNumberKind(): ReturnType<typeof useNumberKind> & {
  readonly isLoading: boolean
} {
  const { client, at } = useStaff()
  const load = useLoad(() => listNumberSystems(client, at), [client])
  const local = (load.value ?? []).filter(({ system }) => !Object.hasOwn(text.systems, system))
  const { fields, kind } = useNumberKind(local.map(toOption))
  const isLoading = (load.value ?? load.error) === undefined
  return { isLoading, fields: <Loaded load={load}>{() => fields}</Loaded>, kind }
}
