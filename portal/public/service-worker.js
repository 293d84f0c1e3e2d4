// Keeps the page's own files, so that it opens offline and can say so. It sees no other request.
const CACHE = 'pages'
const PAGE = new URL('./', location).href

/** Stores a version of the page with the files that it starts with, in place of any other. */
async function keep(response) {
  const html = await response.clone().text()
  if ((await (await caches.match(PAGE))?.text()) === html) return
  await caches.delete(CACHE)
  const cache = await caches.open(CACHE)
  await cache.addAll([...html.matchAll(/(?:src|href)="(\.\/[^"]+)"/g)].map(([, path]) => path))
  await cache.put(PAGE, response)
}

async function answer(event) {
  const { request } = event
  try {
    const response = await fetch(request)
    if (request.mode === 'navigate' && response.ok) event.waitUntil(keep(response.clone()))
    return response
  } catch (error) {
    const kept = await caches.match(request, { ignoreVary: true })
    if (kept === undefined) throw error
    return kept
  }
}

addEventListener('install', (event) => event.waitUntil(fetch(PAGE).then(keep)))

addEventListener('fetch', (event) => {
  const url = event.request.url.split('#', 1)[0]
  if (url === PAGE || url.startsWith(`${PAGE}assets/`)) event.respondWith(answer(event))
})
