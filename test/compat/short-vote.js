// Preloaded into `stele member upgrade` and the nodes. That command leaves as many blocks for the vote
// as the last day had, and the ledger demands 100 more as notice. The command then fills them all.
// The members of a test vote within seconds. rolling-upgrade.interop.ts runs without these limits.
import { editOnLoad } from '../helpers/preloads/edit-on-load.js'

const blocks = new URL(import.meta.url).searchParams.get('blocks')
const MODULE = /\/(?:protocol-upgrade|member)\d*\.[jt]s$/
editOnLoad(MODULE, 'await votingBlocks(client)', blocks)

// The bundler copies the constant into some of its uses.
const NOTICE = /(?<=ACTIVATION_NOTICE_BLOCKS = |height < (?:context\.block\.)?height \+ )100n/g
editOnLoad(/\/(?:protocols|validity)\d*\.[jt]s$/, NOTICE, '10n')
