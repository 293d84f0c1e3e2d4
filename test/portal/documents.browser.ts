// Documents open in the page, can be searched, and run and request nothing.
import t from 'tap'
import { checkScreen, see } from '../helpers/clients/browser.ts'
import { lines, pdfOf, stream } from '../helpers/inputs/pdf.ts'
import { file, letter, openDocuments } from './chart/documents-page.ts'
import { PNG, SCANS } from './chart/scans.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const cda = (narrative, start = '') => `<?xml version="1.0"?>${start}
  <ClinicalDocument xmlns="urn:hl7-org:v3"><title>Discharge</title><component><structuredBody>
  <component><section><title>Plan</title><text>${narrative}</text></section></component>
  </structuredBody></component></ClinicalDocument>`

/** Runs in the page: whether the left and the right half of a picture are dark. */
async function darkHalves(image) {
  while (!image.naturalWidth) await new Promise(requestAnimationFrame)
  const context = new OffscreenCanvas(40, 40).getContext('2d')
  context.drawImage(image, 0, 0, 40, 40)
  return [10, 30].map((x) => context.getImageData(x, 20, 1, 1).data[0] < 128)
}

t.test('documents', LONG, async (t) => {
  const { page, origin, strays, press, list, open } = await openDocuments(t)

  await t.test('each format opens, with struck-out text as such', LONG, async (t) => {
    const table =
      '<table><tr><th/><th>Dose</th></tr><tr><td>Digoxin</td><td><content revised="delete">250</content> 125</td></tr></table>'
    await open(
      letter(
        'Ward round',
        file(
          `<style>.a{text-decoration:line-through}</style><p class=a>warfarin<p>5 &micro;g <img src="data:image/png;base64,${PNG}">`,
          'text/html',
        ),
        file(cda(`${table}<list><caption>Next</caption><item>Rest</item></list>`), 'text/xml'),
        { url: 'Binary/b' },
        file(
          pdfOf([
            lines('Mitral valve'),
            `${lines('Aortic valve')}BT /F2 14 Tf 60 600 Td (m) Tj ET`,
          ]),
        ),
      ),
      { resourceType: 'Binary', id: 'b', ...file('{\\rtf1 Give {\\strike aspirin} nothing}') },
    )
    for (const words of ['5 µg', 'Digoxin', 'aspirin', 'Mitral valve']) await see(page, words)
    t.strictSame(await page.locator('del').allInnerTexts(), ['warfarin', '250', 'aspirin'])
    t.match(await page.locator('table').last().ariaSnapshot(), /Struck out: 250 End of/)
    t.strictSame(await page.locator('.document img').evaluate(darkHalves), [true, false])
    await press('Next page')
    await see(page, 'Aortic valve')
    t.equal(await page.getByText('may be missing').count(), 0, 'a standard font is no gap')
    await press('Zoom in')
    await checkScreen(t, page, 'documents')
    await page.evaluate(() =>
      addEventListener('beforeprint', () => {
        window.drawn = [...document.querySelectorAll('.picture img')].map(({ alt }) => alt)
      }),
    )
    await press('Print')
    const drawn = await (await page.waitForFunction(() => window.drawn)).jsonValue()
    t.match(drawn.join(), /Page 1 of 2[^]*Page 2 of 2/, 'every page of the PDF is printed')
  })

  await t.test('a very long note shows its start, and says that it is cut', LONG, async (t) => {
    const note = `<p>First line</p>${`<p>${'Stable. '.repeat(100)}</p>`.repeat(4000)}<p>Last line</p>`
    await open(letter('Long stay', file(note, 'text/html')))
    await see(page, 'This is too long to show in full')
    const shown = await page.locator('.document').textContent()
    t.strictSame(shown.match(/First line|Last line/g), ['First line'])
  })

  await t.test('scans are drawn', LONG, async (t) => {
    const objects = Object.entries(SCANS).map(([filter, data]) =>
      stream(atob(data), `/Subtype/Image/Width 32/Height 32/ColorSpace/DeviceGray/Filter${filter}`),
    )
    const resources = `/XObject<<${objects.map((_, at) => `/I${at} ${at + 4} 0 R`).join('')}>>`
    const pages = [0, 1, 2, 3, 9].map((at) => `595 0 0 842 0 0 cm /I${at} Do`)
    await open(letter('Fax', file(pdfOf(pages, { objects, resources }))))
    for (const [at, filter] of Object.keys(SCANS).entries()) {
      const image = page.getByAltText(`Page ${at + 1} of 5`)
      t.strictSame(await image.evaluate(darkHalves), [true, false], filter)
      t.equal(await page.getByText('may be missing').count(), 0)
      await press('Next page')
    }
    await see(page, 'Parts of this page may be missing')
  })

  await t.test('a search looks inside, and says what it could not read', LONG, async (t) => {
    await list(
      letter('Broken', file('%PDF-1.7')),
      letter('Echo', file(pdfOf([lines('Normal'), lines('Mild stenosis')]))),
      letter('Linked', { url: 'Binary/b' }),
      letter('Unrelated', file('<p class="stenosis">Well</p>', 'text/html')),
      { resourceType: 'Binary', id: 'b', ...file('No <b>St&eacute;</b>nosis', 'text/html') },
    )
    await page.getByRole('searchbox').fill('stenosis')
    await see(page, '1 record has a scan or another file that we could not search')
    const found = await page.locator('.chart-tab').innerText()
    t.strictSame(found.match(/Broken|Echo|Linked|Unrelated|File/g), ['Echo', 'Linked'])
  })

  const url = `${origin}/stray`
  const run = `top.ran=1;fetch('${url}')`
  const markup = `<script>${run}</script><img src="${url}" onerror="${run}"/><iframe src="${url}"/>
    <style>@import '${url}'; * { background: url(${url}) }</style><link rel="stylesheet" href="${url}"/>
    <meta http-equiv="refresh" content="0;url=${url}"/><a href="javascript:${run}">link</a>
    <table background="${url}" onmouseover="${run}"><tr><td style="position:fixed">cell</td></tr></table>
    <form action="${url}"><input autofocus="" onfocus="${run}"/></form>&lt;img src="${url}"&gt;`
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="90" height="40" onload="${run}"><script>${run}</script>
    <image href="${url}"/><foreignObject width="90" height="40"><div xmlns="http://www.w3.org/1999/xhtml">${markup}</div></foreignObject></svg>`
  const hostile = letter(
    'Hostile',
    file(
      `${markup}<img alt='" onload="top.ran=1' src="data:image/svg+xml;base64,${btoa(svg)}">End of HTML`,
      'text/html',
    ),
    file(svg, 'image/svg+xml'),
    file(
      cda(
        `${markup}&x;<linkHtml href="${url}">End of CDA</linkHtml>`,
        `<?xml-stylesheet href="${url}"?><!DOCTYPE a [<!ENTITY x SYSTEM "${url}">]>`,
      ),
    ),
    file(
      pdfOf([lines('End of PDF')], {
        catalog: `/OpenAction<</S/JavaScript/JS(${run};app.launchURL('${url}'))/Next<</S/URI/URI(${url})>>>>`,
        page: `/AA<</O<</S/SubmitForm/F<</FS/URL/F(${url})>>>>>>/Annots[<</Subtype/Link/Rect[0 0 595 842]/A<</S/URI/URI(${url})>>>>]`,
      }),
    ),
    { url },
  )
  for (const path of ['/', '/bare'])
    await t.test(`hostile files do nothing on ${path}`, LONG, async (t) => {
      await page.goto(origin + path)
      await open(hostile)
      for (const kind of ['HTML', 'CDA', 'PDF']) await see(page, `End of ${kind}`)
      await page.waitForFunction(
        () => [...document.images].filter((each) => each.naturalWidth).length === 3,
      )
      for (const image of await page.locator('img').all()) await image.click()
      const names = await page
        .locator('.document *')
        .evaluateAll((all) => all.flatMap((each) => each.getAttributeNames()))
      t.strictSame([...new Set(names)].sort(), ['alt', 'data-at', 'src', 'tabindex'])
      t.strictSame([await page.evaluate(() => window.ran), page.faults], [undefined, []])
      await page.evaluate(() => fetch('/control'))
      t.strictSame(strays.splice(0), ['/control'])
    })
})
