// Finds the parts of the records page, and checks that it shows a hostile document as text.

const SCRIPT = '<script>window.ran = 1</script>'
const IMAGE = '<img src="x" onerror="window.ran = 1"/>'
const SVG = `<svg xmlns="http://www.w3.org/2000/svg" onload="window.ran = 1">${SCRIPT}</svg>`
export const NAME = `Letter ${SCRIPT}${IMAGE}`

export const HOSTILE = {
  resourceType: 'DocumentReference',
  id: `letter-${Date.now()}`,
  status: 'current',
  description: NAME,
  date: new Date().toISOString(),
  text: {
    status: 'generated',
    div: `<div xmlns="http://www.w3.org/1999/xhtml"><p>Narrative ${SCRIPT}${IMAGE}</p></div>`,
  },
  content: [
    {
      attachment: {
        contentType: 'text/html',
        title: `Page ${IMAGE}`,
        data: btoa(`<p>Body ${SCRIPT}${IMAGE}</p>`),
      },
    },
    { attachment: { contentType: 'image/svg+xml', data: btoa(SVG) } },
  ],
}

export const button = (page, name) => page.getByRole('button', { name })
export const heading = (page, name) => page.getByRole('heading', { name, exact: true })
export const card = (page, name) => page.locator('section', { has: heading(page, name) })
export const tab = (page, name) => page.getByRole('button', { name, exact: true }).click()
export const shown = (page) => page.locator('main').innerText()

export async function checkHostile(t, page) {
  await tab(page, 'Documents')
  await button(page, NAME).first().click()
  await heading(page, NAME).waitFor()
  for (const words of ['Narrative [picture]', `Page ${IMAGE}`, 'Body [picture]'])
    await page.getByText(words, { exact: true }).waitFor()
  await page.waitForFunction(() => document.querySelector('.picture img')?.naturalWidth)
  const active = 'script, img:not([src^="blob:"]), iframe, object, [onload], [onerror]'
  t.equal(await page.locator('main').locator(active).count(), 0)
  t.equal(await page.evaluate(() => window.ran), undefined)
  t.notMatch(`${page.url()} ${await page.title()}`, /Letter|Silva/)
}
