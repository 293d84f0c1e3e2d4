/** One-time links to a portal. Their secret is in the fragment, which no server receives. */

export interface PortalLink {
  /** An invitation, or a wallet for another device. */
  readonly kind: 'join' | 'device'
  /** The institution that holds what the link opens. */
  readonly member: number
  readonly token: string
}

const LINK = /#\/(join|device)\?at=([1-9]\d{0,8})&code=([\w-]{32})(?![\w-])/

/** 192 random bits, in base64url. */
export const newLinkToken = (): string =>
  btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(24))))
    .replaceAll('+', '-')
    .replaceAll('/', '_')

export const portalLink = (portal: string, { kind, member, token }: PortalLink): string =>
  `${portal}/#/${kind}?at=${member}&code=${token}`

/** Finds a link in pasted text. It ignores the host: only the settings say where a member is. */
export function parsePortalLink(text: string): PortalLink | undefined {
  const [, kind, member, token] = LINK.exec(text) ?? []
  if (token === undefined) return undefined
  return { kind: kind as PortalLink['kind'], member: Number(member), token }
}
