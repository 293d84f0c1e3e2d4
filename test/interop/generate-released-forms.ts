// Writes test/compat/COMMIT/forms.json.gz: what a release's converters make of each filled source.
// Run it for a new release or a new source, and never to make a test pass. It takes an unmodified
// checkout of that release, with its dependencies installed:
//
//   node test/interop/generate-released-forms.ts CHECKOUT 0.6.0
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { gzipSync } from 'node:zlib'
import { importFrom, releasedCheckout } from '../compat/release.ts'
import {
  COMMITS,
  convertSource,
  FILLED_SOURCES,
  formsFileOf,
  type Converters,
} from '../helpers/inputs/filled-sources.ts'

const commit = COMMITS[process.argv[3]]
if (commit === undefined)
  throw new Error(`pass a checkout, and its version: ${Object.keys(COMMITS).join(' or ')}`)
const checkout = releasedCheckout(commit)
const converters = {
  ...(await importFrom<Converters>(checkout, 'interop/ccda/convert.ts')),
  ...(await importFrom<Converters>(checkout, 'interop/hl7v2/convert.ts')),
}
const forms = [...FILLED_SOURCES].map(([name, text]) => [name, convertSource(text, converters)])
const file = formsFileOf(commit)
mkdirSync(dirname(file), { recursive: true })
writeFileSync(file, gzipSync(JSON.stringify(Object.fromEntries(forms)), { level: 9 }))
