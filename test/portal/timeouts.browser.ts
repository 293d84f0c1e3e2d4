// A wait that times out in a browser test says what the page shows.
import t from 'tap'
import { see, startBrowser } from '../helpers/browser.ts'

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
