// Preloaded into `stele member upgrade`. That command leaves as many blocks for the vote as the last
// day had, and afterwards fills those that were not used. The members of a test vote within seconds.
// rolling-upgrade.interop.ts runs the command without this limit.
import { editOnLoad } from '../helpers/edit-on-load.js'

const blocks = new URL(import.meta.url).searchParams.get('blocks')
const MODULE = /\/(?:protocol-upgrade|member)\d*\.[jt]s$/
editOnLoad(MODULE, 'await votingBlocks(client)', blocks)
