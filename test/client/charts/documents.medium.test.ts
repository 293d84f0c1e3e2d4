// Notes in HTML, C-CDA and RTF keep their meaning as text, in the SDK and on the command line.
import * as fc from 'fast-check'
import t from 'tap'
import { chartRows } from '../../../cli/support/text/chart-text.ts'
import { attachmentOf, contentOf, filesIn, narrativeOf } from '../../../client/documents/content.ts'
import { isNoteCut, NOTE_TAGS, noteText } from '../../../client/documents/note.ts'
import { text } from '../../../portal/text/chart/documents.ts'
import { lines, pdfOf } from '../../helpers/inputs/pdf.ts'

const textOf = (content, type = '') =>
  noteText(contentOf({ bytes: Buffer.from(content), type }).note)
const html = (source) => textOf(source, 'text/html')
const rtf = (source) => textOf(`{\\rtf1\\ansi ${source}}`, 'application/msword')
const LINE = 'text-decoration: line-through'

t.test('every way to strike text out is marked, and only that text', async (t) => {
  for (const source of [
    '<s>a</s> b',
    '<DEL><b>a </b></DEL>b',
    '<span title="1 > 0" STYLE="TEXT-DECORATION-LINE : underline line-through">a</span> b',
    '<span class="x strikethrough">a</span> <span class="no-strike delivery">b</span>',
    `<style><!-- /* } */ q, p .x {${LINE}} --></style><p><i class=x>a</i> b`,
    `<style>p > i {${LINE}} i:hover {${LINE}}</style><p><i>a</i> <b><i>b</i></b>`,
    `<style>@media all { [data-x="1"] {${LINE}} }</style><i data-x=1>a</i> <i data-x=2>b</i>`,
    `<style>i {${LINE}}</style><i>a</i> <i style="text-decoration:none">b</i>`,
    '<content revised="delete">a</content> <content revised="insert">b</content>',
    '<v3:content styleCode="Bold xStrikeThrough">a</v3:content> b',
    '<b><s></b>a</s> b',
  ])
    t.equal(html(source), '[struck out: a] b', source)
  for (const source of [
    '{\\strike a} b',
    '\\strike a\\strike0  b',
    '\\striked1 a\\plain  b',
    '{\\deleted\\revauthdel1 a} b',
  ])
    t.equal(rtf(source), '[struck out: a] b', source)
  t.equal(
    html(`<table><tr style="${LINE}"><td>a<td>b<tr><td>c<td>d`),
    '[struck out: a] | [struck out: b]\nc | d',
  )
})

t.test('HTML', async (t) => {
  for (const [source, expected] of [
    [
      '<title>x</title><style>p{}</style><script>a<b</script>5 &micro;g &le; 3&#150;4 &lt;b&gt;',
      '5 µg ≤ 3–4 <b>',
    ],
    ['K < 3 and <5, D&C; 10<sup>9</sup>', 'K < 3 and <5, D&C; 10^9'],
    ['50 <font face=Symbol>m</font>g', '50 µg'],
    ['<input type=checkbox>Stroke<input type=checkbox checked>Gout', '☐ Stroke ☑ Gout'],
    ['<p style="display: none">old</p>', '[hidden in the original: old]'],
  ])
    t.equal(html(source), expected)
})

t.test('RTF', async (t) => {
  const fonts =
    '{\\fonttbl{\\f0 Arial;}{\\f1\\fcharset2{\\*\\panose 0}Symbol;}{\\f2\\fcharset204 A;}}'
  for (const [source, expected] of [
    ["{\\*\\generator X;}{\\info{\\title T}}\\'b5g \\'96 \\{a\\}\\par b", 'µg – {a}\nb'],
    ["\\u8805?38 {\\uc2\\u8804\\'81\\'85}5 \\uc0\\u-10179\\u-8704 x", '≥38 ≤5 😀x'],
    [`${fonts}50 {\\f1 m}g {\\f1\\u-3917\\'b3} {\\f2\\'e4\\'e0}`, '50 µg ≥ да'],
    ["\\ansicpg932 \\'83A\\'95\\\\", 'ア表'],
    ['{\\field{\\*\\fldinst SYMBOL 109 \\\\f "Symbol"}{\\fldrslt}}g', 'µg'],
    ['{\\*\\shppict{\\pict\\bin2 }}}}{\\nonshppict{\\pict 00}}a\\cell b', '[picture]a | b'],
  ])
    t.equal(rtf(source), expected)
})

t.test('a C-CDA has its header, its nested sections, and its wrapped file', async (t) => {
  const cda = (body) => `<ClinicalDocument><title>Note</title><recordTarget><patientRole><patient>
    <name><given>Jo</given><family>Doe</family></name><birthTime value="19700102"/>
    </patient></patientRole></recordTarget><component>${body}</component></ClinicalDocument>`
  const section = (inner) => `<component><section>${inner}</section></component>`
  const inner = section('<text><list><item><![CDATA[a<b]]></item></list></text>')
  const source = cda(
    `<structuredBody>${section(`<title>Plan</title><entry>x</entry>${inner}`)}</structuredBody>`,
  )
  for (const encoding of ['utf8', 'utf16le'])
    t.equal(
      textOf(Buffer.from(`\ufeff${source}`, encoding)),
      'Note\nPatient | Jo Doe\nDate of birth | 2 Jan 1970\nPlan\n• a<b',
    )
  const bytes = Buffer.from(
    cda('<nonXMLBody><text representation="B64">JVBE\nRi0x</text></nonXMLBody>'),
  )
  t.equal(contentOf(contentOf({ bytes }).body).format, 'pdf')
})

t.test('attachments', async (t) => {
  t.equal(textOf([0xe9], 'text/plain; charset=iso-8859-1'), 'é')
  t.equal(textOf('a <b> c', 'text/plain'), 'a <b> c')
  t.equal(attachmentOf({ data: '!' }).problem, 'damaged')
  t.equal(attachmentOf({ url: 'Binary/gone' }).problem, 'elsewhere')
  const contained = [{ id: 'b', contentType: 'text/plain', data: btoa('one') }]
  const files = filesIn(
    { contained, presentedForm: [{ url: '#b' }, { url: 'data:,t%77o' }] },
    () => {},
  )
  t.strictSame(
    files.map(({ bytes }) => textOf(bytes)),
    ['one', 'two'],
  )
})

t.test('the command line shows notes, and never the Binary of another account', async (t) => {
  const note = (attachment) => ({ resourceType: 'DocumentReference', content: [{ attachment }] })
  const resources = [
    [1, note({ data: pdfOf([lines('Mild stenosis')]).toString('base64') })],
    [1, note({ url: 'Binary/b' })],
    [2, note({ url: 'Binary/b' })],
    [1, { resourceType: 'Binary', id: 'b', contentType: 'text/html', data: btoa('<s>a</s>') }],
  ].map(([account, json], at) => ({
    subject: Uint8Array.of(account),
    record: Uint8Array.of(at),
    source: { name: 'City' },
    descriptor: { codes: [] },
    bytes: Buffer.from(JSON.stringify(json)),
  }))
  t.strictSame(
    chartRows(resources).map(({ value }) => value),
    [
      '[PDF, text only] Mild stenosis',
      '[struck out: a]',
      '[file kept elsewhere]',
      '[struck out: a]',
    ],
  )
})

t.test('any input gives only the allowed elements', async (t) => {
  const pieces = `<p|<s>|</s>|<td |<ul>|<li>|<svg |<style>|<img |<constructor>|>|/>|="|"|onload=x|<!--|&#0;|{|}|\\u-1|\\bin9|\\*|\\'f|\\toString |a`
  const soup = fc.array(fc.constantFrom(...pieces.split('|')), { size: 'medium' })
  const isClean = (part) =>
    typeof part === 'string' ||
    (NOTE_TAGS.includes(part.name) && !part.attributes.onload && part.parts.every(isClean))
  const property = fc.property(fc.constantFrom('<html>', '{\\rtf1'), soup, (start, parts) =>
    contentOf({ bytes: Buffer.from(start + parts.join('')) }).note.every(isClean),
  )
  await t.resolves(fc.assert(property, { seed: 4, numRuns: 300 }))
  t.match(noteText(narrativeOf(`${'<b>'.repeat(50_000)}deep`)), /deep$/)
})

t.test('the portal reads only the start of a long note, and says so', async (t) => {
  const noteOf = (source) => contentOf({ bytes: Buffer.from(source) }, text.added).note
  const cda = (inner) => `<ClinicalDocument><component><structuredBody><component><section>${inner}`
  const many = '<b>a</b>'.repeat(80_000)
  const doses = '100000 '.repeat(150_000)
  for (const [source, expected] of [
    [`<p><i>old</i>${many}END<style>i {${LINE}}</style>`, /^\[struck out: old\]a/],
    [cda(`<text>${many}END`), /^a/],
    [`{\\rtf1 ${'{\\b a}b'.repeat(40_000)}{END}}`, /^ab/],
    [`<div><pre>${'a\n'.repeat(80_000)}END`, /^a\na/],
    [`<p>${doses}END`, / 100000\n/],
    [`${doses}END`, / 100000\n/],
  ]) {
    const note = noteOf(source)
    const shown = noteText(note)
    t.ok(isNoteCut(note) && shown.endsWith(text.added.cut), source.slice(0, 20))
    t.ok(expected.test(shown) && !shown.includes('END'))
  }
  t.equal(noteText(noteOf(cda(`<entry>${many}</entry><text>END`))), 'END', 'entries do not count')
  t.ok(html(`${doses}END`).endsWith('END'), 'a program gets all of it')
})
