/** Says, beside a choice of role, what the policy lets that role read. */
import type { JSX } from 'preact'
import { listAllowedPurposes, PURPOSE_WORDS, type AllowedPurpose, type Role } from 'stele/portal'
import { everydayPurposes } from '../clinician/purposes.ts'
import { text } from '../text/staff/invite.ts'
import { joinWords } from '../ui/format.ts'
import { Loaded, useLoad } from '../ui/load.tsx'
import { useStaff } from './use-staff.ts'

function describe(role: Role, allowed: readonly AllowedPurpose[]): string {
  // A node of an earlier release cannot tell.
  if (allowed.some(({ roles }) => roles === undefined)) return ''
  const own = allowed.filter(({ roles }) => roles!.includes(role))
  const purposes = everydayPurposes(own).map((each) => PURPOSE_WORDS[each])
  const reading = purposes.length === 0 ? text.roleReadsNone : text.roleReads(joinWords(purposes))
  return own.some(({ purpose }) => purpose === 'BTG')
    ? `${reading} ${text.roleBreaksGlass}`
    : reading
}

export function RoleNote({ role }: { readonly role: Role }): JSX.Element {
  const { client, member } = useStaff()
  const load = useLoad((signal) => listAllowedPurposes(client, { member }, { signal }), [client])
  return <Loaded load={load}>{(allowed) => <p class="muted">{describe(role, allowed)}</p>}</Loaded>
}
