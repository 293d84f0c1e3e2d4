// A question finds an allele however the stored file, or the question, spells it.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { GenomeIndex } from '../../add-ons/genomics/custodian/genome-index.ts'
import { parseVariant } from '../../add-ons/studies/datasets/variant.ts'
import { questionOf } from '../../add-ons/genomics/gateway/question.ts'
import { trimAllele } from '../../interop/genomes/alleles.ts'
import { changesOf } from '../../add-ons/genomics/interop/changes.ts'
import { sampleHeader } from '../../add-ons/genomics/interop/split.ts'
import { readVcf } from '../../add-ons/genomics/interop/vcf.ts'

const { signal } = new AbortController()

/** Each line is CHROM, POS, REF, ALT and GT:PS. */
function indexOf(...lines) {
  const body = lines.map((line) => {
    const [chrom, pos, ref, alt, call] = line.split(' ')
    return `${[chrom, pos, '.', ref, alt, '.', '.', '.', 'GT:PS', call].join('\t')}\n`
  })
  return GenomeIndex.of(Buffer.from(sampleHeader('one', 'GRCh38') + body.join('')), signal)
}

const beaconQuery = (parameters) => questionOf({ parameters, filters: ['DUO:0000042'] }).query

/** Asks as the Beacon does and as a study does. */
function copies(index, variant) {
  const [referenceName, pos, referenceBases, alternateBases] = variant.split(':')
  const start = String(pos - 1)
  const found = index.copies(beaconQuery({ referenceName, start, referenceBases, alternateBases }))
  assert.equal(index.copies({ ...parseVariant(`GRCh38:${variant}`), end: null, type: null }), found)
  return found
}

t.test('each spelling of a variant finds the others, and no other variant', async (t) => {
  for (const [lines, expected] of [
    [
      ['23 9 C T 0/1', '26 7 A G 1'],
      { 'X:9:C:T': 1, '23:9:C:T': 1, 'chrM:7:A:G': 1, 'Y:9:C:T': 0 },
    ],
    [['chrX 9 c t 1/1', 'XY 5 A G 0/1'], { '23:9:C:T': 2, 'X:5:A:G': 1 }],
    [['1 10 ATC GTT 0/1'], { '1:10:A:G': 1, '1:12:C:T': 1, '1:10:ATC:GTT': 1, '1:11:T:G': 0 }],
    [['1 10 AC GT,GC 1/2'], { '1:10:A:G': 2, '1:11:C:T': 1, '1:10:AC:GT': 1 }],
    [['1 10 AC GC,AT 1/2'], { '1:10:A:G': 1, '1:10:AC:GT': 0 }],
    [['1 10 ACG GTA 0/1'], { '1:11:CG:TA': 1, '1:11:CG:TT': 0 }],
    [['1 10 ACGT GCG 0/1'], { '1:10:A:G': 1, '1:12:GT:G': 1, '1:11:CG:C': 0 }],
    [['1 10 AC G 0/1'], { '1:10:AC:G': 1, '1:10:A:G': 0, '1:11:C:G': 0 }],
    [['1 10 A G 0|1', '1 11 C T 0|1'], { '1:10:AC:GT': 1 }],
    [['1 10 A G 0|1', '1 11 C T 1|0'], { '1:10:AC:GT': 0 }],
    [['1 10 A G 0|1:4', '1 11 C T 0|1:11'], { '1:10:AC:GT': 0 }],
    [['1 10 A G 0/1', '1 11 C T 0/1'], { '1:10:AC:GT': 0 }],
    [['1 10 A G 1/1', '1 11 C T 0/1'], { '1:10:AC:GT': 1 }],
    [['1 10 A G 1/1', '1 12 GT G 1/1'], { '1:10:ACGT:GCG': 2 }],
    [
      ['1 10 GCACACAT GCACAT 0/1'],
      { '1:10:GCA:G': 1, '1:13:CACA:CA': 1, '1:13:CAC:C': 1, '1:10:GC:G': 0 },
    ],
    [['1 10 G GT 0/1'], { '1:11:T:TT': 1, '1:11:T:TA': 0 }],
  ]) {
    const index = await indexOf(...lines)
    const found = Object.keys(expected).map((variant) => [variant, copies(index, variant)])
    t.strictSame(Object.fromEntries(found), expected, lines.join(', '))
  }
})

t.test('a range and a single base find a SNP inside a longer variant', async (t) => {
  const index = await indexOf('1 10 ATC GTT 0/1')
  const ask = (more) => index.copies(beaconQuery({ referenceName: '1', ...more }))
  t.equal(ask({ start: '11', alternateBases: 'T' }), 1)
  t.equal(ask({ start: '11', end: '12', variantType: 'SNP' }), 1)
  t.equal(ask({ start: '10', end: '11', variantType: 'SNP' }), 0)
  t.equal(ask({ start: '10', end: '11', variantType: 'MNP' }), 1)
})

t.test('a count that normalising may have changed gets new noise', async (t) => {
  const [snp, joined] = ['A', 'AC'].map((referenceBases) =>
    beaconQuery({ referenceName: '2', start: '0', referenceBases, alternateBases: 'G' }),
  )
  const plain = await indexOf('chr1 10 A G 0/1', 'chr1 20 AT A 0/1')
  t.strictSame([plain.normalises(snp), plain.normalises(joined)], [false, true])
  for (const line of ['23 9 C T 0/1', '1 9 AC GT 0/1', '1 9 T TT 0/1'])
    t.ok((await indexOf(line)).normalises(snp), line)
})

t.test("an allele's changes turn REF into ALT, and each is found", async (t) => {
  const bases = fc.stringMatching(/^[ACG]{1,8}$/)
  const property = fc.property(bases, bases, async (ref, alt) => {
    fc.pre(ref !== alt)
    const { parts, isComplete } = changesOf(trimAllele(0, ref, alt))
    const index = await indexOf(`1 1 ${ref} ${alt} 0/1`)
    assert.equal(copies(index, `1:1:${ref}:${alt}`), 1)
    let edited = ref
    for (const part of parts.toSorted((a, b) => b.start - a.start || b.ref.length - a.ref.length)) {
      assert.ok(edited.startsWith(part.ref, part.start))
      assert.equal(index.copies({ ...part, contig: '1', end: null }), 1)
      edited = edited.slice(0, part.start) + part.alt + edited.slice(part.start + part.ref.length)
    }
    if (isComplete) assert.equal(edited, alt)
  })
  await t.resolves(fc.assert(property, { seed: 44, numRuns: 400 }))
})

const cases = join(import.meta.dirname, '../cases/genomes')
t.test('the reported files', async (t) => {
  const file = (name) => readFileSync(join(cases, `${name}-a.vcf`))
  t.equal(copies(await GenomeIndex.of(file('plink-chromosome'), signal), 'X:31200400:C:T'), 1)
  t.equal(copies(await GenomeIndex.of(file('joined-snps'), signal), '11:6100200:A:G'), 1)
  t.match(await readVcf([file('assembly')]), { assembly: 'GRCh38' })
  t.match(await readVcf([file('unused-field')]), { variantCalls: 2, warnings: [/"QR"/] })
  t.match(await readVcf([file('old-version')]), { variantCalls: 1 })
})
