// Adds the search box to a page of the manual. So a page without this script has no dead box.
const HITS_PER_STEP = 8
const TYPING_PAUSE_MS = 150

document.querySelector('.brand').insertAdjacentHTML(
  'afterend',
  `<form class="search" role="search">
    <input type="search" placeholder="Search the manual" aria-label="Search the manual"
      autocomplete="off" autocapitalize="off" spellcheck="false">
    <div class="results" hidden>
      <p class="muted" role="status"></p>
      <label class="muted"><input type="checkbox"> Include decision records</label>
      <ol></ol>
      <button type="button" hidden>Show more</button>
    </div>
  </form>`,
)
const form = document.querySelector('.search')
const box = form.querySelector('[type=search]')
const panel = form.querySelector('.results')
const status = form.querySelector('[role=status]')
const withDecisions = form.querySelector('[type=checkbox]')
const list = form.querySelector('ol')
const more = form.querySelector('button')

/** Counts the searches, so that a slow answer cannot replace a newer one. */
let newest = 0
let timer

function element(tag, properties) {
  return Object.assign(document.createElement(tag), properties)
}

/** @type {(hit: import('./ranking.js').Hit) => HTMLElement} */
function renderHit({ url, title, part, section, excerpt }) {
  const item = element('li')
  item.append(
    element('a', { href: url, textContent: section ? `${title} › ${section}` : title }),
    element('p', { className: 'muted', textContent: part }),
    // An excerpt is escaped text with <mark> elements.
    element('p', { innerHTML: excerpt }),
  )
  return item
}

/** Shows the first `count` hits for the words in the box. */
async function showHits(count) {
  clearTimeout(timer)
  newest += 1
  const turn = newest
  const query = box.value.trim()
  panel.hidden = query === ''
  if (query === '') return
  try {
    const { search } = await import('./ranking.js')
    const found = await search(query, withDecisions.checked)
    const hits = await Promise.all(found.slice(0, count).map((load) => load()))
    if (turn !== newest) return
    list.replaceChildren(...hits.map(renderHit))
    more.hidden = found.length <= count
    status.textContent =
      found.length === 0
        ? `No page has “${query}”. Check the spelling, or try fewer words.`
        : `${found.length} ${found.length === 1 ? 'page' : 'pages'} for “${query}”`
  } catch (error) {
    list.replaceChildren()
    more.hidden = true
    status.textContent = `The search failed (${error.message}). Reload the page.`
  }
}

function close() {
  clearTimeout(timer)
  panel.hidden = true
}

/** Moves the focus between the box and the hits with the arrow keys. */
function moveFocus(step) {
  const stops = [box, ...list.querySelectorAll('a')]
  stops[stops.indexOf(document.activeElement) + step]?.focus()
}

box.addEventListener('input', () => {
  clearTimeout(timer)
  timer = setTimeout(() => showHits(HITS_PER_STEP), TYPING_PAUSE_MS)
})
box.addEventListener('click', () => showHits(HITS_PER_STEP))
withDecisions.addEventListener('change', () => showHits(HITS_PER_STEP))
form.addEventListener('submit', async (event) => {
  event.preventDefault()
  await showHits(HITS_PER_STEP)
  list.querySelector('a')?.focus()
})
more.addEventListener('click', async () => {
  const shown = list.children.length
  await showHits(shown + HITS_PER_STEP)
  list.querySelectorAll('a')[shown]?.focus()
})
form.addEventListener('keydown', (event) => {
  if (event.key === 'Escape') {
    box.focus()
    close()
  }
  if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return
  event.preventDefault()
  moveFocus(event.key === 'ArrowDown' ? 1 : -1)
})
// A hit on this page only scrolls, so the hits must get out of its way.
document.addEventListener('click', ({ target }) => {
  if (!form.contains(target) || target.closest('a')) close()
})
document.addEventListener('focusin', ({ target }) => {
  if (!form.contains(target)) close()
})
