/** What a portal's server tells its page. */

export interface PortalInstitution {
  readonly member: number
  readonly name: string
  /** The origin of its node. */
  readonly node: string
  /** The origin of its portal, which also serves its API. */
  readonly portal?: string
}

/** A member that has left, and the member that now serves its patients. */
export interface DepartedInstitution {
  readonly member: number
  readonly name: string
  readonly successor: number
}

/** What the portal of a member that has left tells its visitors. */
export interface OwnDepartureNotice {
  /** Who keeps its charts now. Absent while none is known. */
  readonly successor?: Omit<PortalInstitution, 'node'>
  /** Its patients' recovery codes work at the successor. */
  readonly hasPassedCodes: boolean
}

/** How patients reach a hospital. */
export interface HospitalContact {
  readonly phone?: string
  readonly url?: string
}

/** The content of `settings.json`. */
export interface PortalSettings {
  /** The chain id, in hex. */
  readonly chain: string
  /** The institution that serves the page. */
  readonly member: number
  readonly institutions: readonly PortalInstitution[]
  readonly departed?: readonly DepartedInstitution[]
  /** Set once the institution that serves the page has left the network. */
  readonly left?: OwnDepartureNotice
  /** That of the institution that serves the page. */
  readonly contact?: HospitalContact
  readonly hasSamples?: boolean
  /** Before this birthday, an appointment for a child falls to level N. */
  readonly childPrivacyAge?: number
}

/** The shell commands that stop one node of a sample network, and start it again. */
export interface SampleNode {
  readonly member: number
  readonly stop: string
  readonly start: string
}

export interface SamplePerson {
  readonly name: string
  readonly fullName: string
  /** `patient`, `auditor`, or a certified role. */
  readonly role: string
  readonly members: readonly number[]
}
