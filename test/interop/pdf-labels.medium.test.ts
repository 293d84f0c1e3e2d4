// A PDF is labelled by its text, and stays closed if it shows anything that was not read.
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { deflateSync } from 'node:zlib'
import t from 'tap'
import { judgePdf } from '../../cli/commands/record/file-level.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { readPdf } from '../../interop/labels/pdf-text.ts'
import { planOf } from '../helpers/inputs/fhir-files.ts'
import { lines, pdfOf, picture, stream } from '../helpers/inputs/pdf.ts'

const labeller = createLabeller()
const KNEE = lines('The left knee has healed well.')
const HIV = lines('She is HIV positive and feels well.')
const labelOf = ({ confidentiality, sensitivities }) => [confidentiality, ...sensitivities].join()
const judge = (bytes, contentType = 'application/pdf') =>
  labelOf(labeller.judge('Binary', { contentType, data: bytes.toString('base64') }))
const annotated = (more) =>
  pdfOf([KNEE], { page: `/Annots[<</Type/Annot/Rect[50 50 300 90]${more}>>]` })

t.test('a reader that has died is replaced before the next file', async (t) => {
  const started = once(process, 'worker')
  readPdf(pdfOf([lines('The knee is swollen.')]))
  const [worker] = await started
  await worker.terminate()
  t.match(readPdf(pdfOf([lines('The knee has healed.')])), { complete: true, text: /healed/ })
})

t.test('the text decides, wherever it stands', async (t) => {
  t.equal(judge(pdfOf([KNEE, ''])), 'N')
  t.equal(judge(pdfOf([KNEE]), 'application/octet-stream'), 'N')
  t.equal(judge(pdfOf([`${picture(120, 50, 60, 760)}${KNEE}60 500 400 20 re S`])), 'N', 'a logo')
  t.equal(judge(pdfOf([`${KNEE}${'60 500 400 20 re '.repeat(99)}S`])), 'N', 'a table')
  const closed = judge(Buffer.from('HIV positive'), 'text/plain')
  t.match(closed, 'HIV')
  for (const [name, pdf] of Object.entries({
    'a later page': pdfOf([KNEE, HIV]),
    'after a scan': pdfOf([picture(595, 842, 0, 0), HIV]),
    'kerned letters': pdfOf(['BT /F1 12 Tf 60 600 Td [(H) 20 (I) -20 (V positive)] TJ ET']),
    'a comment': annotated('/Subtype/Text/Contents(HIV positive)'),
    'a form field': annotated('/Subtype/Widget/FT/Tx/T(a)/V(HIV positive)'),
    'the title': pdfOf([KNEE], { objects: ['<</Title(HIV clinic)>>'], trailer: '/Info 4 0 R' }),
  }))
    t.equal(judge(pdf), closed, name)
  t.match(judge(pdfOf([lines('She has schizo-', 'phrenia.')])), /^[RV],/, 'a hyphenated word')
  t.match(judge(pdfOf([lines('A history of substance', 'abuse.')])), /^[RV],/, 'a wrapped phrase')
})

t.test('a PDF in pieces is read whole in its HL7 v2 message', async (t) => {
  const piecesOf = (bytes) => bytes.toString('base64').match(/.{1,250}/g)
  const sent = (...files) => {
    const segments = files.flat().map((data) => `OBX||ED|PDF||^AP^PDF^Base64^${data}|\rZBX|1`)
    const message = ['MSH|^~\\&|RIS||||||ORU^R01', ...segments].join('\r')
    return judge(Buffer.from(message), 'x-application/hl7-v2+er7')
  }
  const knee = piecesOf(pdfOf([KNEE]))
  t.equal(sent(knee), 'N')
  t.match(sent(knee, piecesOf(pdfOf([HIV]))), 'HIV')
  t.equal(sent(knee.slice(0, 2)), 'R', 'the end is missing')
  t.equal(sent(knee, piecesOf(Buffer.alloc(300, 1))), 'R', 'another file follows')
})

t.test('what cannot be read in full is closed', async (t) => {
  const key = createHash('sha256').digest('hex')
  for (const [name, pdf] of Object.entries({
    'a scan': pdfOf([picture(595, 842, 0, 0)]),
    'a scan with a typed line': pdfOf([picture(595, 842, 0, 0) + KNEE]),
    'one scanned page': pdfOf([KNEE, picture(595, 842, 0, 0)]),
    'a pasted clipping': pdfOf([KNEE + picture(200, 20, 60, 400)]),
    handwriting: pdfOf([`${KNEE}60 400 m ${'70 410 80 390 90 400 c '.repeat(80)}S`]),
    ink: annotated('/Subtype/Ink/InkList[[60 60 80 80]]'),
    'a font without a map': pdfOf([lines('6KH\\003LV\\003+,9\\003SRVLWLYH')]),
    'cropped text': pdfOf([`${KNEE}BT /F1 12 Tf 60 2000 Td (HIV positive) Tj ET`]),
    'a missing picture': pdfOf([`${KNEE}/Im9 Do`]),
    'an embedded file': pdfOf([KNEE], {
      objects: [stream('x')],
      catalog: '/Names<</EmbeddedFiles<</Names[(a)<</Type/Filespec/F(a)/EF<</F 4 0 R>>>>]>>>>',
    }),
    'a password': pdfOf([KNEE], {
      trailer: `/ID[(a)(a)]/Encrypt<</Filter/Standard/V 1/R 2/P -4/O<${key}>/U<${key}>>>`,
    }),
    'no text': pdfOf(['']),
    'half a file': pdfOf([KNEE]).subarray(0, 250),
  }))
    t.equal(judge(pdf), 'R', name)
})

t.test('HL7 v2 and a plain file give the same label as FHIR', async (t) => {
  for (const pdf of [KNEE, HIV, picture(595, 842, 0, 0)].map((page) => pdfOf([page]))) {
    t.equal(labelOf(await judgePdf({ content: pdf, size: pdf.length }, {})), judge(pdf))
    const message = [
      'MSH|^~\\&|LAB|CITY|||202601020304+0000||ORU^R01|1|P|2.5.1',
      'PID|1||7^^^CITY^MR||Doe^Jo||19700101|F',
      'OBR|1||9|11488-4^Consult note^LN|||202601020304+0000',
      `OBX|1|ED|11488-4^Consult note^LN||^AP^PDF^Base64^${pdf.toString('base64')}||||||F`,
    ].join('\r')
    const resources = [...(await planOf(message)).summaries()]
    t.equal(
      labelOf(resources.find(({ resourceType }) => resourceType === 'DocumentReference')),
      judge(pdf),
    )
  }
  t.equal(labelOf(await judgePdf({ content: pdfOf([KNEE]), size: 1e9 }, {})), 'R', 'too large')
  t.equal(await judgePdf({ content: Buffer.from('text'), size: 4 }, {}), undefined)
})

t.test('a file that unpacks to gigabytes is stopped, and the next one is read', async (t) => {
  // Each pair of bytes stands for 128 spaces.
  const runs = deflateSync(Buffer.alloc(32_000_000, Buffer.of(129, 32))).toString('latin1')
  t.equal(judge(pdfOf([runs], { filter: '/Filter[/FlateDecode/RunLengthDecode]' })), 'R')
  t.ok(process.resourceUsage().maxRSS < 1_500_000)
  t.equal(judge(pdfOf([KNEE, KNEE])), 'N')
})
