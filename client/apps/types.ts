/** What the gateway and the portal tell each other about an application's request. */

/** The name under which each of a patient's accounts signs its part of an approval. */
export const CHART_PROOF = 'app_approve chart'

export interface AppRead {
  readonly scope: string
  /** A FHIR resource type, or `*`. */
  readonly type: string
  /** The codes to which a granular scope is limited. */
  readonly only: readonly string[]
}

export interface AppWrite extends AppRead {
  /** Some of the letters `c`, `u` and `d`: create, update and delete. */
  readonly permissions: string
}

export interface AppRequest {
  readonly request: string
  /** As the institution registered it. */
  readonly name: string
  /** The host, or the scheme of a native application. */
  readonly returnsTo: string
  /** The scopes that open no record, such as `openid`. */
  readonly context: readonly string[]
  readonly reads: readonly AppRead[]
  /** No scope of `reads` writes. A gateway of an earlier release leaves this out. */
  readonly writes?: readonly AppWrite[]
  /** Whether a clinician came from a chart, or must choose one. */
  readonly patient: 'launched' | 'wanted' | 'none'
}
