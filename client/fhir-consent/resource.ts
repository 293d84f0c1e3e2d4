/** The part of a FHIR R4 Consent that Stele writes. */
import type { Period } from './periods.ts'

export interface Coding {
  readonly system: string
  readonly code: string
  readonly display?: string
}

export interface Concept {
  readonly coding: readonly Coding[]
}

export interface Reference {
  readonly reference?: string
  readonly identifier?: { readonly system: string; readonly value: string }
  readonly display?: string
}

export interface Extension {
  readonly url: string
  readonly extension?: readonly Extension[]
  readonly valueCode?: string
  readonly valueCoding?: Coding
}

export interface FhirProvision {
  readonly modifierExtension?: readonly Extension[]
  readonly type: 'permit' | 'deny'
  readonly period?: Period
  readonly actor?: readonly { readonly role: Concept; readonly reference: Reference }[]
  readonly action?: readonly Concept[]
  readonly securityLabel?: readonly Coding[]
  readonly purpose?: readonly Coding[]
  readonly class?: readonly Coding[]
  readonly code?: readonly Concept[]
  readonly dataPeriod?: Period
  readonly data?: readonly { readonly meaning: string; readonly reference: Reference }[]
  readonly provision?: readonly FhirProvision[]
}

export interface FhirConsent {
  readonly resourceType: 'Consent'
  readonly id?: string
  readonly meta?: { readonly versionId: string }
  readonly identifier?: readonly { readonly system: string; readonly value: string }[]
  readonly status: 'active' | 'inactive'
  readonly scope: Concept
  readonly category: readonly Concept[]
  readonly patient: Reference
  readonly dateTime?: string
  readonly performer?: readonly Reference[]
  readonly policy: readonly { readonly uri: string }[]
  readonly policyRule?: Concept
  readonly provision: FhirProvision
}

export const concept = (system: string, code: string): Concept => ({ coding: [{ system, code }] })
