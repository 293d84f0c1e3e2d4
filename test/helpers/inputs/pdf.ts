// Writes small PDFs. `objects` are numbered from 4.

export const stream = (body, more = '') =>
  `<<${more}/Length ${body.length}>>\nstream\n${body}\nendstream`
export const lines = (...all) =>
  `BT /F1 14 Tf 18 TL 60 660 Td ${all.map((line) => `(${line}) '`).join(' ')} ET `
export const picture = (width, height, x, y) =>
  `q ${width} 0 0 ${height} ${x} ${y} cm BI /W 2 /H 2 /BPC 8 /CS /G /F /AHx ID 00808000> EI Q `

export function pdfOf(
  pages,
  { objects = [], catalog = '', page = '', resources = '', filter = '', trailer = '' } = {},
) {
  const numberOf = (at) => 4 + objects.length + 2 * at
  const all = [
    `<</Type/Catalog/Pages 2 0 R${catalog}>>`,
    `<</Type/Pages/Count ${pages.length}/Kids[${pages.map((_, at) => `${numberOf(at)} 0 R`).join(' ')}]>>`,
    '<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>',
    ...objects,
    ...pages.flatMap((content, at) => [
      `<</Type/Page/Parent 2 0 R/MediaBox[0 0 595 842]/Contents ${numberOf(at) + 1} 0 R/Resources<</Font<</F1 3 0 R/F2<</Type/Font/Subtype/Type1/BaseFont/Symbol>>>>${resources}>>${page}>>`,
      stream(content, filter),
    ]),
  ]
  let body = '%PDF-1.7\n'
  let table = `xref\n0 ${all.length + 1}\n0000000000 65535 f \n`
  for (const [at, each] of all.entries()) {
    table += `${String(body.length).padStart(10, '0')} 00000 n \n`
    body += `${at + 1} 0 obj\n${each}\nendobj\n`
  }
  const end = `trailer\n<</Size ${all.length + 1}/Root 1 0 R${trailer}>>\nstartxref\n${body.length}\n%%EOF\n`
  return Buffer.from(body + table + end, 'latin1')
}
