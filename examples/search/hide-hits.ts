/**
 * Preloaded by liar.ts. While the marker file exists, the node with the given configuration file
 * leaves the first patient out of every page of hits, and signs that page.
 */
import { existsSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'

const { searchParams } = new URL(import.meta.url)

if (isMainThread && process.argv.includes(searchParams.get('config')!)) {
  // The bundle has its own copy of the class.
  process.env['STELE_FROM_SOURCES'] = '1'
  const { prototype } = (await import('../../node/search/responder.ts')).SearchResponder
  const honest = prototype.lookUp
  prototype.lookUp = async function (permit, question) {
    const answer = await honest.call(this, permit, question)
    if (!existsSync(searchParams.get('marker')!)) return answer
    return { ...answer, page: { ...answer.page, handles: answer.page.handles.slice(1) } }
  }
}
