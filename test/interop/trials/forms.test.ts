// A protocol's forms: which definitions are refused, and which values fit a field.
import t from 'tap'
import { parseTrialFile, protocolOf } from '../../../add-ons/trials/cli/file.ts'
import { checkTrialValue } from '../../../add-ons/trials/client/forms.ts'
import { protocolHashes } from '../../../primitives/trial-protocol.ts'

const HEAD = 'name: T\ntitle: T\noutcomes: {}\n'
const read = (...fields) => {
  const list = fields.map((field) => `{ name: a, label: A, ${field} }`).join(', ')
  return protocolOf(parseTrialFile(Buffer.from(`${HEAD}forms: [{ name: f, fields: [${list}] }]`)))
}

t.test('a form that nobody could fill in is refused', async (t) => {
  t.throws(() => read('type: choice'), /field a of the form f needs `choices`/)
  t.throws(() => read('type: text, choices: [x]'), /type must be choice/)
  t.throws(() => read('type: text, min: 0'), /type must be number or integer/)
  t.throws(() => read('type: number, min: 2, max: 1'), /`min` above/)
  t.throws(() => read('type: text', 'type: text'), /defined twice/)
  t.notOk('forms' in protocolOf(parseTrialFile(Buffer.from(HEAD))), 'other files keep their hash')
})

t.test('values are checked by type and range, unless they are the stored ones', async (t) => {
  const faults = (definition, values, stored) =>
    values.map(
      (value) => checkTrialValue(read(definition).forms[0].fields[0], value, stored) ?? 'ok',
    )
  const number = 'type: number, min: -1, max: 24'
  t.strictSame(faults(number, ['-1', '24.0', '24.01', '-1.5', ' ']), [
    'ok',
    'ok',
    'range',
    'range',
    'missing',
  ])
  t.strictSame(new Set(faults(number, ['6,5', '1e1', '0x1', 'NaN', '6 h'])), new Set(['number']))
  t.strictSame(faults('type: integer, optional: true', ['', '3', '3.5']), ['ok', 'ok', 'integer'])
  t.strictSame(faults('type: choice, choices: [yes, no]', ['no', 'maybe']), ['ok', 'choice'])
  t.strictSame(faults(number, ['30', '31'], '30'), ['ok', 'range'])
})

t.test('a range with fractions can be hashed, and is compared as numbers', async (t) => {
  const protocol = read('type: number, min: 9.5, max: 42.5')
  t.doesNotThrow(() => protocolHashes({ salt: '00', protocol }))
  t.strictSame(
    ['9.4', '9.5', '42.5', '100'].map((value) =>
      checkTrialValue(protocol.forms[0].fields[0], value),
    ),
    ['range', undefined, undefined, 'range'],
  )
  t.throws(() => read('type: number, min: 10.5, max: 9.5'), /`min` above/)
})
