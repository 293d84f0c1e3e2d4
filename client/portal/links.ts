/** One-time links to a portal. Their secret is in the fragment, which no server receives. */

export interface PortalLink {
  /** An invitation by staff, a wallet for another device, or a patient's invitation to help her. */
  readonly kind: 'join' | 'device' | 'help'
  /** The institution that holds what the link opens. */
  readonly member: number
  readonly token: string
  /** The hospitals of the patient's further accounts, in a link to help her. */
  readonly others?: readonly number[]
}

const LINK =
  /#\/(join|device|help)\?at=([1-9]\d{0,8}(?:\.[1-9]\d{0,8}){0,31})&code=([\w-]{32})(?![\w-])/

/** 192 random bits, in base64url. */
export const newLinkToken = (): string =>
  btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(24))))
    .replaceAll('+', '-')
    .replaceAll('/', '_')

export const portalLink = (
  portal: string,
  { kind, member, token, others = [] }: PortalLink,
): string => `${portal}/#/${kind}?at=${[member, ...others].join('.')}&code=${token}`

/** Finds a link in pasted text. It ignores the host: only the settings say where a member is. */
export function parsePortalLink(text: string): PortalLink | undefined {
  const [, kind, members, token] = LINK.exec(text) ?? []
  if (token === undefined) return undefined
  const [member, ...others] = members!.split('.').map(Number)
  if (kind === 'help') return { kind, member: member!, token, others }
  return others.length > 0
    ? undefined
    : { kind: kind as PortalLink['kind'], member: member!, token }
}
