/**
 * Describes the message or FHIR write from which a patient's details come. The gateway sends this to
 * the custodian as JSON. They may run different releases, so no field can be renamed.
 */

export interface PatientSource {
  /** The source speaks for registration: it is an ADT message, or its sender's settings say so. */
  readonly leads?: boolean
  /** When the source recorded these details. The default is `meta.lastUpdated`. */
  readonly time?: string | undefined
  /**
   * The message is sent to update the person. If it changes nothing, it may have overtaken what it
   * undoes.
   */
  readonly announcesChange?: boolean
  /** Tells the senders of ADT apart. */
  readonly sender?: string
  /** If the source has authority, its sender becomes a registrar. False for an ordinary A08. */
  readonly registers?: boolean
  /** The number of the visit that it ends, and of the one whose discharge it cancels. It may be ''. */
  readonly discharges?: string | undefined
  readonly readmits?: string | undefined
  /** For an A13, the digest that release 0.5.0 stored as the visit of a discharge without a PV1. */
  readonly misreadVisit?: string
  /** The fields that were sent as `""`. */
  readonly cleared?: readonly string[]
  /** Set for a FHIR write. An update drops what it omits, unless a message or document set it. */
  readonly fhir?: 'create' | 'update'
}
