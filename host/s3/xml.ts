// Reads the small XML documents that S3 responds with.
import { SaxesParser } from 'saxes'

export interface XmlElement {
  readonly name: string
  readonly children: XmlElement[]
  text: string
}

/** The root element; undefined if the bytes are not well-formed XML. */
export function parseXml(bytes: Uint8Array): XmlElement | undefined {
  const open: XmlElement[] = [{ name: '', children: [], text: '' }]
  const parser = new SaxesParser()
  parser.on('opentag', ({ name }) => {
    const element = { name, children: [], text: '' }
    open.at(-1)!.children.push(element)
    open.push(element)
  })
  parser.on('text', (text) => (open.at(-1)!.text += text))
  parser.on('closetag', () => open.pop())
  try {
    // A store may send spaces first, to keep the connection open.
    parser.write(new TextDecoder().decode(bytes).trim()).close()
  } catch {
    return undefined
  }
  return open[0]!.children[0]
}

export const childrenOf = (parent: XmlElement, name: string): XmlElement[] =>
  parent.children.filter((child) => child.name === name)

export const textOf = (parent: XmlElement, name: string): string | undefined =>
  childrenOf(parent, name)[0]?.text
