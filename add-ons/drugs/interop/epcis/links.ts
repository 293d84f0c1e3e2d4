/** Turns EPC URNs and Digital Links into the canonical Digital Links that the event hash uses. */
import { checkDigit } from '../gs1/elements.ts'

/** A character of an EPC URN's serial part, and one of a component's reference. */
const CHAR = String.raw`(?:%(?!2[034]|[46]0|5[B-Eb-e]|7[B-Fb-f])[2-7][\dA-Fa-f]|[!'-.\d:;=\w])`
const PART = String.raw`(?:%(?:2[3DFdf]|3\d|4[1-9A-Fa-f]|5[\dAa])|[\dA-Z-])`
const text = (max: number): string => `\\.(${CHAR}{1,${max}})`
const PIECE = String.raw`\.(\d\d)\.(\d\d)`
const ANY = String.raw`\.\*`

/**
 * For each scheme: the digits in the company prefix and reference, the pattern of the rest, and
 * the link's path, in which # is the key with its check digit.
 */
const NUMERIC_SCHEMES: readonly (readonly [string, number, string, string])[] = [
  ['id:sgtin', 13, text(20), '01/#/21/$1'],
  ['id:upui', 13, text(28), '01/#/235/$1'],
  ['id:itip', 13, PIECE + text(20), '8006/#$1$2/21/$3'],
  ['id:sscc', 17, '', '00/#'],
  ['id:sgln', 12, '\\.0', '414/#'],
  ['id:sgln', 12, text(20), '414/#/254/$1'],
  ['id:pgln', 12, '', '417/#'],
  ['id:grai', 12, text(16), '8003/0#$1'],
  ['id:gdti', 12, text(19), '253/#$1'],
  ['id:sgcn', 12, '\\.(\\d{1,12})', '255/#$1'],
  ['id:gsin', 16, '', '402/#'],
  ['id:gsrn', 17, '', '8018/#'],
  ['id:gsrnp', 17, '', '8017/#'],
  ['class:lgtin', 13, text(20), '01/#/10/$1'],
  ['idpat:sgtin', 13, ANY, '01/#'],
  ['idpat:upui', 13, ANY, '01/#'],
  ['idpat:itip', 13, PIECE + ANY, '8006/#$1$2'],
  ['idpat:grai', 12, ANY, '8003/0#'],
  ['idpat:gdti', 12, ANY, '253/#'],
  ['idpat:sgcn', 12, ANY, '255/#'],
]
const NUMERIC = NUMERIC_SCHEMES.map(([scheme, digits, rest, path]) => ({
  scheme,
  digits,
  rest: new RegExp(`^${rest}$`),
  path,
}))

/** Schemes whose reference is text, with no check digit. */
const TEXTUAL: readonly (readonly [RegExp, string])[] = [
  [new RegExp(`^urn:epc:id:giai:(\\d{6,12})${text(24)}$`), '8004/$1$2'],
  [new RegExp(`^urn:epc:id:ginc:(\\d{6,12})${text(24)}$`), '401/$1$2'],
  [new RegExp(`^urn:epc:id:cpi:(\\d{6,12})\\.(${PART}{1,24})\\.(\\d{1,12})$`), '8010/$1$2/8011/$3'],
  [new RegExp(`^urn:epc:idpat:cpi:(\\d{6,12})\\.(${PART}{1,24})${ANY}$`), '8010/$1$2'],
]

function pathOfUrn(urn: string): string | undefined {
  const [, name, company = '', reference = '', tail = ''] =
    /^urn:epc:(\w+:\w+):(\d{6,12})\.(\d*)(.*)$/s.exec(urn) ?? []
  for (const { scheme, digits, rest, path } of NUMERIC) {
    if (scheme !== name || (company + reference).length !== digits || !rest.test(tail)) continue
    // The reference of a GTIN or an SSCC begins with the first digit of the key.
    const moved = digits === 13 || scheme === 'id:sscc' ? 1 : 0
    const key = reference.slice(0, moved) + company + reference.slice(moved)
    return tail.replace(rest, path).replace('#', key + checkDigit(key))
  }
  const [pattern, path] = TEXTUAL.find(([each]) => each.test(urn)) ?? []
  return pattern && urn.replace(pattern, path!)
}

const NAMES: Readonly<Record<string, string>> = Object.fromEntries(
  `gtin=01 itip=8006 cpid=8010 gln=414 party=417 gsrnp=8017 gsrn=8018 gcn=255 sscc=00 gdti=253
   ginc=401 gsin=402 grai=8003 giai=8004 cpv=22 lot=10 ser=21`
    .split(/\s+/)
    .map((pair) => pair.split('=')),
)
const NAME = new RegExp(`/(${Object.keys(NAMES).join('|')})/`, 'g')
const KEYS = '00 01 253 255 401 402 414 417 8003 8004 8006 8010 8017 8018'.split(' ')
/** As in the reference implementation, a link with percent-encoding is hashed as it is written. */
const PLAIN = `["'.;-?\\w-]`
const CANONICAL = new RegExp(
  `^(?:${String.raw`(?:01/\d{14}|8006/\d{18})(?:/(?:10|21)/@{0,20})? 01/\d{14}/235/@{0,28}
    (?:00|8017|8018)/\d{18} 253/\d{13}@{0,17} 255/\d{13,25} (?:401|8004)/\d{4}@{1,26} 402/\d{17}
    414/\d{13}(?:/254/@{0,20})? 417/\d{13} 8003/\d{14}@{0,16}
    8010/\d{4}[#/\dA-Z-]{1,26}(?:/8011/\d{0,12})?`
    .replaceAll(/\s+/g, '|')
    .replaceAll('@', PLAIN)})$`,
)
const VARIANT = new RegExp(`^((?:01|8006)/\\d+)/22/(?=.{0,20}$)${PLAIN}*`)
const LOT = new RegExp(`^((?:01|8006)/\\d+)/10/${PLAIN}{0,20}(?=/21/)`)

function pathOfLink(link: string): string | undefined {
  const plain = link.split('?', 1)[0]!.replace(NAME, (_, name: string) => `/${NAMES[name]}/`)
  const key =
    KEYS.find((each) => plain.startsWith(`https://id.gs1.org/${each}/`)) ??
    KEYS.find((each) => plain.includes(`/${each}/`))
  if (key === undefined) return undefined
  const path = plain
    .slice(plain.indexOf(`/${key}/`) + 1)
    .replace(/(?<=^01\/)(\d{8}|\d{12,13})(?!\d)/, (gtin) => gtin.padStart(14, '0'))
    .replace(VARIANT, '$1')
    .replace(LOT, '$1')
  return CANONICAL.test(path) ? path : undefined
}

const escape = (character: string): string =>
  `%${character.charCodeAt(0).toString(16).toUpperCase()}`

/** Text that is not a GS1 key stays as it is. */
export function canonicalLink(uri: string): string {
  let path: string | undefined
  if (uri.startsWith('urn:epc:')) path = pathOfUrn(uri)?.replaceAll(/[!()*+,:]/g, escape)
  else if (/^https?:/.test(uri)) path = pathOfLink(uri)
  return path === undefined ? uri : `https://id.gs1.org/${path}`
}
