/** Draws an emergency card, for printing and for a terminal. */
import { encode, renderUnicodeCompact } from 'uqr'
import type { Holder } from '../wallet-holder.ts'
import { emergencyCardText } from './card.ts'
import type { EmergencyCard } from './card.ts'

export const CARD_WARNING =
  'The card holds no secret, but anyone who sees it can link your accounts to each other and to you.'

/** The standard asks for a quiet zone of four modules. */
const QR = { ecc: 'M', border: 4 } as const
/** In mm: a bank card, and the smallest module that office printers and phones handle well. */
const WIDTH = 85.6
const HEIGHT = 54
const MODULE_MIN = 0.5
const MARGIN = 3
const QR_SIDE = 48
const NAME_LINE = 18
const NAME_LINES_MAX = 4

const escaped = (text: string): string =>
  text
    .replaceAll(/[\p{Cc}\p{Cs}\p{Noncharacter_Code_Point}\p{Bidi_Control}]/gu, ' ')
    .replaceAll(/[&<>]/g, (character) => `&#${character.charCodeAt(0)};`)

function nameLines(name: string): string[] {
  const line = new RegExp(`\\S.{0,${NAME_LINE - 1}}(?=\\s|$)|\\S{${NAME_LINE}}`, 'gu')
  const lines = name.match(line) ?? []
  if (lines.length <= NAME_LINES_MAX) return lines
  return [...lines.slice(0, NAME_LINES_MAX - 1), `${lines[NAME_LINES_MAX - 1]}…`]
}

/** A self-contained SVG in the size of a bank card. It grows if the code needs more room. */
export function emergencyCardSvg(card: EmergencyCard, holder?: Holder): string {
  const { data, size } = encode(emergencyCardText(card), QR)
  const side = Math.max(QR_SIDE, size * MODULE_MIN)
  const [width, height] = [WIDTH, HEIGHT].map((each) => each + side - QR_SIDE) as [number, number]
  const modules = data.flatMap((row, y) => row.map((dark, x) => (dark ? `M${x} ${y}h1v1h-1z` : '')))
  const text = (words: string, y: number, style: string): string =>
    `<text x="${MARGIN + side}" y="${y}" ${style}>${escaped(words)}</text>`
  const person = [
    ...nameLines(holder?.name ?? ''),
    ...(holder?.birthDate === undefined ? [] : [`born ${holder.birthDate}`]),
  ]
  const notes = [
    'Clinicians: scan for allergies,',
    'medication and conditions.',
    'Each use is reviewed.',
    'Keep it private: the code',
    'links my hospital accounts.',
  ]
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width.toFixed(1)}mm" height="${height}mm" viewBox="0 0 ${width.toFixed(1)} ${height}" font-family="sans-serif">`,
    '<title>Emergency card</title>',
    `<rect x="0.2" y="0.2" width="${(width - 0.4).toFixed(1)}" height="${(height - 0.4).toFixed(1)}" rx="3" fill="#fff" stroke="#000" stroke-width="0.2"/>`,
    `<svg x="${MARGIN}" y="${MARGIN}" width="${side}" height="${side}" viewBox="0 0 ${size} ${size}"><path shape-rendering="crispEdges" d="${modules.join('')}"/></svg>`,
    text('EMERGENCY', 9, 'font-size="4.4" font-weight="bold" fill="#b00"'),
    text('Stele medical record', 12.5, 'font-size="2.4"'),
    ...person.map((line, i) => text(line, 18.5 + 3.5 * i, 'font-size="2.8" font-weight="bold"')),
    ...notes.map((line, i) => text(line, 37.5 + 2.8 * i, 'font-size="2.1"')),
    '</svg>\n',
  ].join('\n')
}

/** The QR code in block characters. They draw its light parts, so it needs a dark background. */
export const emergencyCardBlocks = (card: EmergencyCard): string =>
  renderUnicodeCompact(emergencyCardText(card), QR)
