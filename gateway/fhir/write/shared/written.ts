/** What the caller is told of a stored write. It holds nothing that was read from a chart. */
import type { JsonObject } from '../../../../interop/fhir/json.ts'

export interface Written {
  readonly status: 200 | 201
  readonly isChanged: boolean
  readonly type: string
  /** As reads show it: the alias, if there is one. */
  readonly id: string
  readonly version: number
  readonly lastUpdated: string | undefined
  /** What the caller sent, as stored. Undefined for a patch, and if a stored resource was kept. */
  readonly resource: JsonObject | undefined
  readonly warnings: readonly string[]
}
