// The helpers of browser tests: a timeout says what the page shows, and `checkScreen` finds faults.
import t from 'tap'
import { checkScreen, see, startBrowser } from '../helpers/clients/browser.ts'

const HTML = `<main><p>${'filler '.repeat(200)}</p>
  <div role="alert">It failed.<details><summary>Details</summary>Code 7</details></div></main>
  <dialog open>Go on?</dialog><dialog>Closed</dialog><script>throw new Error('broken')</script>`

t.setTimeout(0)

await t.test('the first line of a timeout describes the page', { timeout: 600_000 }, async (t) => {
  const openDevice = await startBrowser(t)
  const page = await openDevice(`data:text/html,${encodeURIComponent(HTML)}`)
  page.setDefaultTimeout(50)
  for (const wait of [
    () => see(page, 'absent'),
    () => page.getByRole('button').click(),
    () => page.waitForFunction(() => false),
  ]) {
    const { message } = await wait().catch((error) => error)
    const [title] = message.split('\n')
    t.match(title, /Timeout 50ms.+It failed\. Details Code 7.+Go on\? \| main: filler.+broken/)
    t.notMatch(title, /Closed|(filler ){100}/)
  }
})

await t.test('a screen that has passed hides no later fault', { timeout: 600_000 }, async (t) => {
  const openDevice = await startBrowser(t)
  const html = '<html lang=en><title>A</title><style></style><main><h1>Title</h1><p>Words</p>'
  const page = await openDevice(`data:text/html,${encodeURIComponent(html)}`)
  async function faultsWith(css) {
    await page.locator('style').evaluate((style, text) => (style.textContent = text), css)
    const faults = []
    await checkScreen({ strictSame: (found) => faults.push(...found) }, page, 'sample')
    return faults.map((fault) => fault.split(':', 2).join(':'))
  }
  const both = ['360-dark: color-contrast', '1280-light: color-contrast']
  t.strictSame(await faultsWith(''), [])
  t.strictSame(await faultsWith('p { color: #ccc }'), both, 'pale text')
  t.strictSame(await faultsWith('p { color: #ccc }'), both, 'the same fault again')
  t.strictSame(await faultsWith('main { opacity: 0.2 }'), both, 'a faded ancestor')
  const dark = '@media (prefers-color-scheme: dark) { body { background: #222 } }'
  t.strictSame(await faultsWith(dark), [both[0]], 'a background of one theme')
})
