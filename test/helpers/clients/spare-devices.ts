// Passes a browser profile from one person to the next. It keeps its process and its cached and
// compiled scripts, which saves a second of processor time for each sign-in.
const spares = new Set()

/**
 * Wipes the pages, and keeps them for the next `openDevice` of the same portal. Close a page
 * instead if it has options, an init script, a clock, a socket route, a second tab or a second portal.
 */
export const handOn = (...pages) => Promise.all(pages.map(wipe))

async function wipe(page) {
  const origin = page.firstOrigin
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  // This ends the portal's timers and sockets. A page of another origin would also end the process.
  await page.goto(`${origin}/icon.svg`)
  await page.evaluate(() => sessionStorage.clear())
  const session = await page.context().newCDPSession(page)
  await session.send('Storage.clearDataForOrigin', { origin, storageTypes: 'all' })
  await session.detach()
  await page.passkeyDevice?.detach()
  page.passkeyDevice = undefined
  await page.emulateMedia({ media: null, colorScheme: 'light' })
  await page.mouse.move(0, 0)
  spares.add(page)
}

export const isSpare = (page) => spares.has(page)

export function takeSpare(origin) {
  const page = [...spares].findLast((each) => each.firstOrigin === origin && !each.isClosed())
  spares.delete(page)
  return page
}
