/** Who works at the patient desk. */
import type { Session } from '../app/session.ts'

const DESK_ROLES = ['privacy-officer', 'administrator', 'clerk'] as const
export type DeskRole = (typeof DESK_ROLES)[number]

/** An auditor's account is a privacy officer's, even without the certified role. */
export const deskRoleOf = ({ staff }: Session): DeskRole | undefined =>
  staff?.kind === 'auditor' ? 'privacy-officer' : DESK_ROLES.find((role) => role === staff?.role)
