// Prints a page to PDF, as the browser's menu does, and reads the text of each sheet.
import { extractText } from 'unpdf'

export async function printedPages(page): Promise<string[]> {
  const { text } = await extractText(new Uint8Array(await page.pdf({ format: 'A4' })))
  return text.map((each) => each.replaceAll(/\s+/g, ' '))
}
