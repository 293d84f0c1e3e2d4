// Drives the portal in Chromium, and checks each screen in two widths and both themes.
import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { delimiter, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { editOnLoad } from '../preloads/edit-on-load.js'
import { shared } from '../runner/shared.ts'
import { isSpare, takeSpare } from './spare-devices.ts'

export { handOn } from './spare-devices.ts'

// Playwright soon looks for an element only twice a second, and has no setting for that.
editOnLoad(
  /\/playwright-core\/lib\/coreBundle\.js$/,
  '[20, 50, 100, 100, 500]',
  '[20, 50, 100, 150]',
)
const { chromium, errors } = await import('playwright-core')

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
export const PHONE = { width: 360, height: 740 }
export const DESKTOP = { width: 1280, height: 800 }
/** A theme changes only colours, so one run of axe for each width covers both themes. */
const VIEWS = [
  [PHONE, 'dark'],
  [DESKTOP, 'light'],
]
/** Only ends a hang. Shorten it while you write a test. */
const WAIT_MS = Number(process.env['STELE_BROWSER_WAIT_MS'] ?? 90_000)
const SHOWN_CHARACTERS = 600
/** A page that is stuck in a loop never tells what it shows. */
const SHOWN_WAIT_MS = 10_000
/** Set it to a folder to keep a picture of every screen. */
const SCREENSHOTS = process.env['STELE_SCREENSHOTS']
/** A page is short-lived, so only its hottest code is optimized, and no core is free for V8's own threads. */
const V8_FLAGS = [
  '--sparkplug',
  '--invocation-count-for-maglev=2000',
  '--invocation-count-for-osr=5000',
  '--invocation-count-for-turbofan=60000',
  '--min-semi-space-size=16',
  '--no-concurrent-recompilation',
  '--single-threaded-gc',
  '--no-flush-bytecode',
  '--no-memory-reducer',
]
const FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--disable-background-networking',
  `--js-flags=${V8_FLAGS.join(' ')}`,
]

/** The first is Chromium without its own windows and menus, which starts with far less work. */
const BROWSERS = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']

function chromiumPath() {
  const folders = (process.env['PATH'] ?? '').split(delimiter)
  const candidates = BROWSERS.flatMap((name) => folders.map((folder) => join(folder, name)))
  const found = process.env['STELE_CHROMIUM'] ?? candidates.find((path) => existsSync(path))
  if (found === undefined) throw new Error('install Chromium, or name it in STELE_CHROMIUM')
  return found
}

/** Runs in the page. Alerts and the dialog come first, so that a long page cannot push them out. */
function shownText() {
  // An alert keeps its error code folded away.
  for (const details of document.querySelectorAll('[role=alert] details')) details.open = true
  return ['[role=alert]', 'dialog[open]', 'main']
    .flatMap((part) =>
      [...document.querySelectorAll(part)].map(
        ({ innerText }) => innerText && `${part}: ${innerText}`,
      ),
    )
    .filter(Boolean)
    .join(' | ')
}

/** On one line, because tap makes the first line of a message the title of the failure. */
async function describePage(page) {
  const shown = await Promise.race([
    page.evaluate(shownText).catch(({ message }) => `nothing readable (${message})`),
    sleep(SHOWN_WAIT_MS, 'nothing, because it does not answer', { ref: false }),
  ])
  const cut = (text) => text.replaceAll(/\s+/g, ' ').slice(0, SHOWN_CHARACTERS)
  return `The page shows ${cut(shown)} | faults: ${cut(page.faults?.join(', ') || 'none')}`
}

const explained = new WeakSet()

/** Adds what the page shows to the timeouts of all methods of the class of `sample`. */
function explainTimeouts(sample, pageOf) {
  const prototype = Object.getPrototypeOf(sample)
  if (explained.has(prototype)) return
  explained.add(prototype)
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(prototype))) {
    if (value?.[Symbol.toStringTag] !== 'AsyncFunction' || name.startsWith('_')) continue
    prototype[name] = async function (...args) {
      try {
        return await value.apply(this, args)
      } catch (error) {
        if (!(error instanceof errors.TimeoutError) || explained.has(error)) throw error
        explained.add(error)
        const [title] = error.message.split('\n')
        const told = `${title} ${await describePage(pageOf(this))}`
        for (const key of ['stack', 'message']) error[key] = error[key].replace(title, () => told)
        throw error
      }
    }
  }
}

/** The files of a group share the browser, and each closes its own profiles. */
const launch = shared(async (t) => {
  const browser = await chromium.launch({ executablePath: chromiumPath(), args: FLAGS })
  t.teardown(() => browser.close())
  return browser
})

/**
 * The portal's service worker only keeps the page for offline use, and after a reload it repeats the
 * request for each script. journey.browser.ts allows it.
 */
const DEVICE = { reducedMotion: 'reduce', serviceWorkers: 'block' }

async function newDevice(browser, options) {
  const context = await browser.newContext({ ...DEVICE, ...options })
  context.setDefaultTimeout(WAIT_MS)
  const page = await context.newPage()
  explainTimeouts(page, (self) => self)
  explainTimeouts(page.locator('main'), (locator) => locator.page())
  page.on('pageerror', (error) => page.faults.push(error.stack))
  page.on('console', (message) => {
    if (/Content Security Policy|Trusted/.test(message.text())) page.faults.push(message.text())
  })
  context.on('request', (request) =>
    page.sent.push(
      `${request.url()} ${JSON.stringify(request.headers())} ${request.postData() ?? ''}`,
    ),
  )
  page.on('websocket', (socket) =>
    socket.on('framesent', ({ payload }) => page.sent.push(String(payload))),
  )
  return page
}

/**
 * Returns a function that opens a page on a device with empty storage: a browser profile that no
 * other page uses. It is a wiped one from `handOn`, unless there is none or `options` are given.
 */
export async function startBrowser(t) {
  const browser = await launch(t)
  t.teardown(async () => {
    const inUse = browser.contexts().filter((context) => !context.pages().some(isSpare))
    const pages = t.passing() ? [] : inUse.flatMap((context) => context.pages())
    for (const page of pages)
      console.error(`${page.url()} showed:\n${await page.locator('body').innerText()}`, page.faults)
    await Promise.all(inUse.map((context) => context.close()))
  })
  return async function openDevice(url, viewport = PHONE, options) {
    const { origin } = new URL(url)
    const spare = options === undefined ? takeSpare(origin) : undefined
    await spare?.setViewportSize(viewport)
    const page = spare ?? (await newDevice(browser, { viewport, ...options }))
    page.firstOrigin = origin
    /** Uncaught errors and violations of the content security policy. */
    page.faults = []
    /** The URL, headers and body of every request, and every WebSocket frame sent. */
    page.sent = []
    await page.goto(url)
    return page
  }
}

/**
 * Signs in as a sample person, by their full name. With a `path`, that screen opens in place of
 * the first of the menu. A patient's first is Home, which reads her whole chart and her trail.
 */
export async function signInAs(page, fullName, path) {
  if (path !== undefined) await goTo(page, path)
  await page.getByRole('button', { name: fullName }).click()
  await page.getByRole('navigation').waitFor()
}

export const see = (page, words) => page.getByText(words).first().waitFor()

/** Resolves once the portal has left the old screen, so that the next step cannot find that one. */
export const goTo = (page, path) => page.evaluate(changeFragment, path)

/** The links of a patient's menu that lead to optional features. */
export async function optionalMenuItems(page) {
  const links = await page.locator('nav.menu a').evaluateAll((all) => all.map(({ hash }) => hash))
  return links.filter((link) => /^#\/(?:proofs|coins|bills|medicines)$/.test(link))
}

/** Runs in the page. The portal's listener was added earlier, so it has run before this one. */
async function changeFragment(path) {
  const before = location.href
  location.assign(`#${path}`)
  if (location.href === before) return
  await new Promise((resolve) => addEventListener('hashchange', resolve, { once: true }))
}

const untilLoaded = (page) =>
  page.waitForFunction(() => document.querySelector('h1') && !document.querySelector('.loading'))

/** Asserts that the screen passes axe, fits its width, shows no hex id but `ids`, and has had no fault. */
export async function checkScreen(t, page, name, ids = []) {
  await untilLoaded(page)
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(AXE)
  const before = page.viewportSize()
  const faults = page.faults.splice(0)
  for (const [viewport, colorScheme] of VIEWS) {
    await page.setViewportSize(viewport)
    await page.emulateMedia({ colorScheme })
    const view = `${viewport.width}-${colorScheme}`
    const found = [await page.evaluate(findViolations), await page.evaluate(findLayoutFaults, ids)]
    faults.push(...found.flat().map((fault) => `${view}: ${fault}`))
    if (SCREENSHOTS === undefined) continue
    mkdirSync(SCREENSHOTS, { recursive: true })
    await page.screenshot({ path: join(SCREENSHOTS, `${name}-${view}.png`), fullPage: true })
  }
  if (SCREENSHOTS !== undefined) await savePhoneView(page, name)
  await page.setViewportSize(before)
  t.strictSame(faults, [], `${name} is accessible in both widths and themes`)
}

/**
 * Asserts the same as `checkScreen`, but without axe and only on a phone. It is for a screen that axe
 * sees elsewhere, in another language or with other data. A run that keeps pictures checks it in full.
 */
export async function checkLayout(t, page, name, ids = []) {
  if (SCREENSHOTS !== undefined) return checkScreen(t, page, name, ids)
  await untilLoaded(page)
  const before = page.viewportSize()
  await page.setViewportSize(PHONE)
  const faults = [...page.faults.splice(0), ...(await page.evaluate(findLayoutFaults, ids))]
  await page.setViewportSize(before)
  t.strictSame(faults, [], `${name} fits a phone`)
}

/** The check for a screen that a test shows in English too. */
export const checkIn = (language) => (language === 'en' ? checkScreen : checkLayout)

/** Saves what a phone shows without scrolling, in the light theme, which is how the manual shows it. */
async function savePhoneView(page, name) {
  await page.setViewportSize(PHONE)
  await page.screenshot({ path: join(SCREENSHOTS, `${name}-${PHONE.width}-light.png`) })
}

/** Runs in the page. */
async function findViolations() {
  const { violations } = await window.axe.run(document, {
    resultTypes: ['violations'],
    preload: false,
    selectors: false,
    rules: { 'target-size': { enabled: true } },
  })
  return violations.map(({ id, nodes }) => `${id}: ${nodes[0].html} ${nodes[0].failureSummary}`)
}

/** Runs in the page. */
function findLayoutFaults(ids) {
  const faults = []
  if (document.documentElement.scrollWidth > innerWidth) faults.push('the page scrolls sideways')
  const shown = document.body.innerText.match(/\b(?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{12,}\b/g)
  const id = shown?.find((each) => !ids.includes(each))
  return id === undefined ? faults : [...faults, `a hex id is in view: ${id}`]
}
