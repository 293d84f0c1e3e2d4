/** The list of browsers that hold a wallet. It travels only inside the wallet's encrypted copies. */

export interface SignedInDevice {
  readonly id: string
  /** Product names, or empty if unknown. */
  readonly browser: string
  readonly system: string
  /** The institution whose portal it uses. */
  readonly member: number
  readonly addedMs: number
  /** Its first use on the last day on which it was used, or its removal. */
  readonly usedMs: number
  readonly isRemoved?: true
}

const DEVICES_MAX = 16

/** The first match counts, because a browser also names those that it descends from. */
const BROWSERS = {
  Edge: /Edg(?:e|A|iOS)?\//,
  Opera: /OP[RT]\//,
  'Samsung Internet': /SamsungBrowser\//,
  Firefox: /Firefox\/|FxiOS\//,
  Chrome: /Chrome\/|CriOS\//,
  Safari: /Safari\//,
}
const SYSTEMS = {
  iPhone: /iPhone/,
  iPad: /iPad/,
  Android: /Android/,
  Windows: /Windows/,
  Chromebook: /CrOS/,
  Mac: /Macintosh/,
  Linux: /Linux/,
}

export function describeBrowser(about: {
  readonly userAgent: string
  readonly maxTouchPoints: number
}): Pick<SignedInDevice, 'browser' | 'system'> {
  const find = (names: Record<string, RegExp>): string =>
    Object.keys(names).find((name) => names[name]!.test(about.userAgent)) ?? ''
  const system = find(SYSTEMS)
  // Safari on an iPad calls itself a Mac.
  const isTablet = system === 'Mac' && about.maxTouchPoints > 1
  return { browser: find(BROWSERS), system: isTablet ? 'iPad' : system }
}

/** The newest entry of each device, the last used first. */
export function mergeSignedIn(
  ...lists: (readonly SignedInDevice[] | undefined)[]
): SignedInDevice[] {
  return lists
    .flatMap((list) => list ?? [])
    .sort((a, b) => b.usedMs - a.usedMs || (a.id < b.id ? -1 : 1))
    .filter(({ id }, at, all) => all.findIndex((each) => each.id === id) === at)
    .slice(0, DEVICES_MAX)
}
