/** Turns a narrative's XHTML into plain text, without a DOM. The result is only ever shown as text. */
import { lookUp } from 'stele/summary'
import { text } from '../text/chart.ts'

const TAG = /<(\/?)([a-z][a-z0-9]*)(?=[\s/>])[^<>]*>/gi
const BLOCKS = /^(?:div|p|br|hr|h[1-6]|[uod]l|li|d[dt]|table|tr|caption|pre|blockquote)$/
const INLINE =
  /^(?:html|body|span|a|b|i|u|em|strong|small|big|tt|code|q|sub|abbr|cite|t(?:head|body|foot)|col(?:group)?)$/
const ENTITIES = { lt: '<', gt: '>', amp: '&', quot: '"', apos: "'", nbsp: ' ' }

/** Other tags stay in view: `<del>` changes the meaning, and `<script>` does not belong here. */
function replaceTag(tag: string, closing: string, written: string): string {
  const name = written.toLowerCase()
  if (BLOCKS.test(name)) return name === 'li' && !closing ? '\n• ' : '\n'
  if (name === 'td' || name === 'th') return closing ? '\t' : ''
  if (name === 'sup') return closing ? '' : '^'
  if (name === 'img') return /\son[a-z]+\s*=/i.test(tag) ? tag : text.picture
  return INLINE.test(name) ? '' : tag
}

function replaceEntity(entity: string, name: string): string {
  if (!name.startsWith('#')) return lookUp(ENTITIES, name) ?? entity
  const point = Number(name.replace('#', '0'))
  return point > 0 && point <= 0x10ffff ? String.fromCodePoint(point) : entity
}

export function narrativeText(xhtml: string): string {
  return xhtml
    .replaceAll(/\s+/g, ' ')
    .replaceAll(TAG, replaceTag)
    .split('\n')
    .map((line) =>
      line
        .trim()
        .split('\t')
        .map((cell) => cell.trim())
        .join(' | '),
    )
    .filter(Boolean)
    .join('\n')
    .replaceAll(/&(#x[\da-f]{1,6}|#\d{1,7}|[a-z]{2,4});/gi, replaceEntity)
}
