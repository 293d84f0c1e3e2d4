// Every word of the portal comes from portal/text/, and nothing becomes markup.
import t from 'tap'
import { readSources } from '../../docs/generate/sources.ts'

const sources = (await readSources()).filter(({ room }) => room === 'portal')
const found = (pattern, files) =>
  files.flatMap(({ path, code }) =>
    [...code.matchAll(pattern)].map(([hit]) => `${path}: ${hit.trim()}`),
  )

/** Words between tags, and in the attributes that people read. */
const LITERAL =
  /(?<=[\w"}/]>|^ *>)\s*[A-Za-z][\w ,.'’!?…-]*\s*(?=<\/|\{text)|\b(?:title|label|lead|hint|detail|alt|placeholder|pending)="[^"]+"/gm

t.test('screens hold no text of their own', async (t) => {
  const screens = sources.filter(({ path }) => path.endsWith('.tsx'))
  t.ok(screens.length > 10)
  t.strictSame(found(LITERAL, screens), [])
  const example = {
    path: 'x',
    code: '<p>\n  Stop sharing\n</p><Page title="Home" /><p>{text.a}</p>',
  }
  t.strictSame(found(LITERAL, [example]), ['x: Stop sharing', 'x: title="Home"'])
})

t.test('nothing turns text into markup, or stores it in clear', async (t) => {
  const pattern =
    /dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML|srcdoc|localStorage/g
  t.strictSame(found(pattern, sources), [])
})
