// Checks the XHTML of a narrative against the invariants txt-1 and txt-2.
import { SaxesParser } from 'saxes'

const XHTML = 'http://www.w3.org/1999/xhtml'
const ELEMENTS = new Set(
  (
    'a abbr acronym address area b bdo big blockquote br caption cite code col colgroup dd dfn ' +
    'div dl dt em h1 h2 h3 h4 h5 h6 hr i img kbd li map ol p pre q samp small span strong sub ' +
    'sup table tbody td tfoot th thead tr tt ul var'
  ).split(' '),
)
const MALFORMED = 'must be well-formed XHTML without a document type'

/** Stops the parser at the first fault. */
class Fault extends Error {}

function refuse(rule: string): never {
  throw new Fault(rule)
}

/** The rule that a narrative breaks, as the end of a sentence about its element. */
export function narrativeFault(xhtml: string): string | undefined {
  const parser = new SaxesParser({ position: false })
  let isRoot = true
  let hasContent = false
  parser.on('error', () => refuse(MALFORMED))
  parser.on('doctype', () => refuse(MALFORMED))
  parser.on('text', (text) => {
    if (text.trim() !== '') hasContent = true
  })
  parser.on('opentag', ({ name, attributes }) => {
    const colon = name.indexOf(':')
    const local = name.slice(colon + 1)
    const namespace = attributes[colon < 0 ? 'xmlns' : `xmlns:${name.slice(0, colon)}`]
    if (isRoot && (local !== 'div' || namespace !== XHTML)) refuse(`must be a div in ${XHTML}`)
    isRoot = false
    hasContent ||= local === 'img'
    if (!ELEMENTS.has(local) || Object.entries(attributes).some(isScript)) {
      refuse('must hold only basic HTML formatting, with no scripts, forms or frames (txt-1)')
    }
  })
  try {
    // Senders commonly use HTML's named entities, such as &nbsp;, which XML does not define.
    parser.write(xhtml.replace(/&[A-Za-z][A-Za-z0-9]{1,31};/g, '_')).close()
  } catch (error) {
    if (error instanceof Fault) return error.message
    throw error
  }
  return hasContent ? undefined : 'must have some content that is not white space (txt-2)'
}

function isScript([name, value]: [string, string]): boolean {
  return /^on/i.test(name) || (name === 'href' && /^\s*(?:java|vb)script:/i.test(value))
}
