// How the fuzzer's worker reads VCF, EPCIS and GS1 codes, and what must hold for each result.
import assert from 'node:assert/strict'
import { GenomeIndex } from '../../../add-ons/genomics/custodian/genome-index.ts'
import { hashesOf } from '../../../add-ons/drugs/interop/epcis/aliases.ts'
import { eventHashes } from '../../../add-ons/drugs/interop/epcis/hash.ts'
import { readEpcis } from '../../../add-ons/drugs/interop/epcis/read.ts'
import { sampleHeader, sampleLine } from '../../../add-ons/genomics/interop/split.ts'
import { readVcf } from '../../../add-ons/genomics/interop/vcf.ts'
import { parseGs1Code } from '../../../add-ons/drugs/interop/gs1/code.ts'
import { readingsWithSeparators } from '../../../add-ons/drugs/interop/gs1/lost-separators.ts'

/** The custodian must be able to index whatever an import stores. */
async function vcf(bytes) {
  let part = sampleHeader('one', 'GRCh38')
  const onSite = (site) => {
    if (site.calls.length > 0) part += sampleLine(site, site.calls.at(-1))
  }
  await readVcf([bytes], { onSite })
  const indexing = GenomeIndex.of(Buffer.from(part), new AbortController().signal)
  await assert.doesNotReject(indexing.then((index) => index.close()))
}

/** A partner must be able to verify whatever a capture stores. */
async function epcis(bytes) {
  const ids = eventHashes(bytes)
  for (const [at, event] of readEpcis(bytes).entries()) {
    assert.equal(event.id, ids[at])
    assert.doesNotThrow(() => assert.deepEqual(readEpcis(event.source), [event]))
    assert.doesNotThrow(() => hashesOf(event))
  }
}

async function gs1(bytes) {
  const text = bytes.toString()
  assert.doesNotThrow(() => readingsWithSeparators(text))
  const { gtin, sscc } = parseGs1Code(text)
  assert.match(gtin ?? sscc, /^\d{14}(\d{4})?$/)
}

export const GENOME_AND_DRUG_READERS = {
  vcf: [vcf, /^VCF_/],
  epcisJson: [epcis, /^(?:EPCIS|GS1)_/],
  epcisXml: [epcis, /^(?:EPCIS|GS1)_/],
  gs1: [gs1, /^GS1_/],
}
