/** Parses EPCIS XML into a tree of elements. It reads no DTD, and so expands no entity. */
import { SaxesParser } from 'saxes'
import { checkLimit, refuseDocument } from './errors.ts'

export interface XmlNode {
  /** Empty for the elements and attributes of EPCIS itself. */
  readonly uri: string
  readonly prefix: string
  readonly local: string
  text: string
  /** Attributes, then elements, as the event hash does not tell them apart. */
  readonly children: XmlNode[]
}

const EPCIS = /^urn:epcglobal:epcis(-query)?:xsd:[12]$/
/** Namespace declarations and `xsi:type` describe the XML, and are no part of an event. */
const SYNTAX = ['http://www.w3.org/2000/xmlns/', 'http://www.w3.org/2001/XMLSchema-instance']
/** EPCIS 1.2 wraps what it added to 1.0 in these elements. */
const WRAPPERS = ['extension', 'baseExtension']

type Name = Pick<XmlNode, 'uri' | 'prefix' | 'local'>

const nodeOf = ({ uri, prefix, local }: Name, text: string, children: XmlNode[]): XmlNode => ({
  uri: EPCIS.test(uri) ? '' : uri,
  prefix,
  local,
  text,
  children,
})

/** Returns the root element. The children of a wrapper take its place. */
export function parseXml(text: string): XmlNode {
  const parser = new SaxesParser({ xmlns: true })
  const top = nodeOf({ uri: '', prefix: '', local: '' }, '', [])
  const open = [top]
  let values = 0
  let attributes = 0
  parser.on('error', (error) => {
    // After the rule, the parser's message may quote the document.
    const rule = /^\d+:\d+: ([^:."]*)/.exec(error.message)?.[1] ?? 'syntax error'
    const place = `line ${parser.line} column ${parser.column}`
    refuseDocument(`the file is not well-formed XML: ${rule} (${place})`)
  })
  parser.on('doctype', () => refuseDocument('the file has a DOCTYPE, which EPCIS does not use'))
  parser.on('attribute', ({ name, value }) => {
    checkLimit('values', ++values)
    checkLimit('attributes in an element', ++attributes)
    if (name.startsWith('xmlns')) checkLimit('characters in a namespace', value.length)
  })
  parser.on('opentag', (tag) => {
    checkLimit('values', ++values)
    checkLimit('levels of nesting', open.length)
    attributes = 0
    const own = Object.values(tag.attributes).filter(({ uri }) => !SYNTAX.includes(uri))
    const node = nodeOf(
      tag,
      '',
      own.map((each) => nodeOf(each, each.value.trim(), [])),
    )
    const parent = open.at(-1)!
    const isWrapper = parent !== top && node.uri === '' && WRAPPERS.includes(node.local)
    if (!isWrapper) parent.children.push(node)
    open.push(isWrapper ? parent : node)
  })
  parser.on('closetag', () => {
    const node = open.pop()!
    if (node !== open.at(-1)) node.text = node.text.trim()
  })
  const addText = (piece: string): void => {
    const node = open.at(-1)!
    if (node.text !== '' || piece.trim() !== '') node.text += piece
  }
  parser.on('text', addText)
  parser.on('cdata', addText)
  parser.write(text.trimStart()).close()
  return top.children[0]!
}
