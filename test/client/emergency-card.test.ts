// The emergency card: its text, and its pictures as a decoder of another author reads them.
import * as fc from 'fast-check'
import jsQR from 'jsqr'
import t from 'tap'
import { emergencyCardBlocks, emergencyCardSvg } from '../../client/emergency/card-image.ts'
import { emergencyCardText, parseEmergencyCard } from '../../client/emergency/card.ts'
import { bytes32 } from '../helpers/contract-world.ts'

const chain = bytes32('chain')
const cardOf = (count) => ({
  chain,
  accounts: Array.from({ length: count }, (_, i) => bytes32(`account ${i}`)),
})

function scan(size, isDark) {
  const scale = 3
  const side = 3 * size
  const pixels = new Uint8ClampedArray(4 * side * side).fill(255)
  for (let at = 0; at < side * side; at++) {
    if (isDark(Math.floor((at % side) / scale), Math.floor(at / side / scale)))
      pixels.fill(0, 4 * at, 4 * at + 3)
  }
  return jsQR(pixels, side, side, { inversionAttempts: 'dontInvert' })?.data
}

t.test('the printed and the terminal code both scan, up to the most accounts', async (t) => {
  for (const card of [1, 2, 16].map(cardOf)) {
    const [, size, path] = /viewBox="0 0 (\d+) \d+"><path [^>]*d="([^"]+)"/.exec(
      emergencyCardSvg(card),
    )
    const squares = new Set(path.split('h1v1h-1z').map((square) => square.slice(1)))
    const printed = scan(Number(size), (x, y) => squares.has(`${x} ${y}`))
    t.same(parseEmergencyCard(printed, chain), card)
    const lines = emergencyCardBlocks(card).split('\n')
    const shown = scan(lines[0].length, (x, y) => !['█▀', '█▄'][y % 2].includes(lines[y >> 1][x]))
    t.equal(shown, printed)
  }
})

t.test('a name stays text', async (t) => {
  const svg = emergencyCardSvg(cardOf(1), { name: '<script>&\u202e Zoë', birthDate: '1984' })
  t.match(svg, /&#60;script&#62;&#38; +Zoë[^]*born 1984/)
  t.notMatch(svg, /<script|\u202e/)
  t.match(emergencyCardSvg(cardOf(1), { name: 'x'.repeat(100) }), /x{18}…/)
})

t.test('a scanner may change case and white space, but nothing else', async (t) => {
  const text = emergencyCardText(cardOf(2))
  t.same(parseEmergencyCard(` ${text.toLowerCase().replaceAll(':', ':\n')}\r\n`, chain), cardOf(2))
  const refused = (given, rule, of = chain) =>
    t.throws(() => parseEmergencyCard(given, of), {
      code: 'CLIENT_CARD_INVALID',
      details: { rule },
    })
  refused(text, /another network/, bytes32('other'))
  refused(text.slice(0, -1), /64 hex digits/)
  refused(text.slice(0, 71), /64 hex digits/)
  refused(text.replace('STELE1', 'STELE2'), /begin with/)
  refused(emergencyCardText(cardOf(16)) + text.slice(-65), /1 to 16/)
  refused(text.repeat(20), /at most/)
  t.throws(() => emergencyCardText(cardOf(0)), { code: 'CLIENT_CARD_INVALID' })
  const damaged = fc.property(fc.nat(text.length), fc.string({ unit: 'binary' }), (at, extra) => {
    try {
      const card = parseEmergencyCard(text.slice(0, at) + extra + text.slice(at + 1), chain)
      return card.accounts.length === 2 && card.accounts.every(({ length }) => length === 32)
    } catch (error) {
      return error.code === 'CLIENT_CARD_INVALID'
    }
  })
  await t.resolves(fc.assert(damaged, { seed: 1, numRuns: 500 }))
})
