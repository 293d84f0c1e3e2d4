// The VCF reader on good, malformed and oddly saved files, and the part that each sample gets.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import VcfParser from '@gmod/vcf'
import * as fc from 'fast-check'
import t from 'tap'
import { alleleOf, contigOf, trimAllele } from '../../../interop/genomes/alleles.ts'
import { refuseCohortVcf } from '../../../interop/genomes/recognize.ts'
import { sampleHeader, sampleLine } from '../../../add-ons/genomics/interop/split.ts'
import { readVcf } from '../../../add-ons/genomics/interop/vcf.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'

const COLUMNS = '#CHROM\tPOS\tID\tREF\tALT\tQUAL\tFILTER\tINFO\tFORMAT'
const tabs = (line) => line.replaceAll(' ', '\t')
const fileOf = (lines, { meta = [], samples = 'mother child', version = '4.3' } = {}) =>
  [
    `##fileformat=VCFv${version}`,
    ...meta,
    `${COLUMNS}\t${tabs(samples)}`,
    ...lines.map(tabs),
    '',
  ].join('\n')
const read = (text, sink) => readVcf([Buffer.from(text)], sink)

const FAMILY = fileOf(
  [
    'chr1 10 rs5 A C,G 9 PASS AC=1,1;AN=4 GT:AD:DP 0/1:3,4,0:7 2|0:3,0,5:8',
    'chr1 20 mother_del T <DEL> . . SVLEN=-50;END=70 GT 1/1 ./.',
    'chr1 30 . G A . LowQual . GT 0/0 ./1',
    'chrX 5 . C *,T . . . GT:FT 0/1 2:shallow',
  ],
  {
    meta: [
      '##contig=<ID=chr1,length=248956422>',
      '##contig=<ID=HLA-A*01:01:01:01,length=3503>',
      '##PEDIGREE=<ID=child,Mother=mother>',
    ],
  },
)
const BGZF_END = Buffer.from('1f8b08040000000000ff0600424302001b0003000000000000000000', 'hex')

function bgzfBlock(text) {
  const body = gzipSync(text).subarray(10)
  const head = Buffer.from(BGZF_END.subarray(0, 18))
  head.writeUInt16LE(head.length + body.length - 1, 16)
  return Buffer.concat([head, body])
}

async function partOf(text, column) {
  let part = ''
  await read(text, {
    onHeader: ({ samples }) => (part = sampleHeader(samples[column], 'GRCh38')),
    onSite: (site) => (part += sampleLine(site, site.calls[column])),
  })
  return part
}
const bodyOf = (text) => text.split('\n').filter((line) => /^[^#]/.test(line))

const conformance = corpusPath('genomics/vcf')
t.test('the conformance files', { skip: !conformance && CORPUS_ABSENT }, async (t) => {
  const names = readdirSync(conformance, { recursive: true }).filter((name) =>
    name.endsWith('.vcf'),
  )
  t.ok(
    names.some((name) => name.includes('failed')) && names.some((name) => name.includes('passed')),
  )
  for (const name of names) {
    const reading = readVcf([readFileSync(join(conformance, name))])
    if (!name.includes('failed')) await t.resolves(reading, name)
    else
      await t.rejects(
        reading,
        { code: 'VCF_INVALID', message: /^line \d+: \w|^line \d+: ##/ },
        name,
      )
  }
})

t.test('every way to save a file, in pieces of any size, gives one report', async (t) => {
  const expected = {
    version: '4.3',
    assembly: 'GRCh38',
    samples: ['mother', 'child'],
    sites: 4,
    alleles: 6,
    variantCalls: 6,
    missingCalls: 2,
  }
  const blocks = [bgzfBlock(FAMILY.slice(0, 100)), bgzfBlock(FAMILY.slice(100))]
  const forms = [
    Buffer.from(FAMILY),
    Buffer.from(`\ufeff${FAMILY.replaceAll('\n', '\r\n')}\r\n`),
    Buffer.from(FAMILY.replaceAll('\n', ' \n')),
    gzipSync(FAMILY),
    Buffer.concat([...blocks, BGZF_END]),
  ]
  for (const bytes of forms) {
    for (const size of [1, 7, bytes.length]) {
      const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
        bytes.subarray(at * size, (at + 1) * size),
      )
      t.strictSame(await readVcf(pieces), expected)
    }
  }
  await t.rejects(readVcf(blocks), /lacks its last block/)
  await t.rejects(readVcf([gzipSync(FAMILY).subarray(0, -9)]), /damaged or cut off/)
  await t.rejects(readVcf([Buffer.from(`\ufeff${FAMILY}`, 'utf16le')]), /not UTF-8/)
  await t.rejects(read(FAMILY.replaceAll('\n', '\r')), /LF or CRLF/)
  await t.rejects(readVcf([]), /is empty/)
})

t.test('a faulty data line is refused with its number and cause', async (t) => {
  for (const [line, cause] of [
    ['1 9 . A C . . . GT 0/1', /10 tab-separated columns/],
    ['1 x . A C . . . GT 0/1 0/0', /POS "x"/],
    ['1 4 . A C . . . GT 0/1 0/0', /out of order/],
    ['1 9 . Z C . . . GT 0/1 0/0', /REF "Z"/],
    ['1 9 . A C,, . . . GT 0/1 0/0', /ALT ""/],
    ['1 9 . A <DEL> . . END=x GT 0/1 0/0', /"END" is "x"/],
    ['1 9 . A C .  . GT 0/1 0/0', /column 7 is empty/],
    ['1 9 . A C . . . GT:GT 0/1 0/0', /repeated key/],
    ['1 9 . A C . . . DP:GT 1:0/1 1:0/0', /GT must be the first/],
    ['1 9 . A C . . . GT 0/1 0/2', /"child" is "0\/2", but ALT lists only 1/],
    ['1 9 . A C . . . GT 0/1 1-Jan', /not a genotype/],
    ['1 9 . A C . . . GT:DP 0/1:1.5 0/0', /no Integer/],
  ]) {
    const expected = { code: 'VCF_INVALID', message: cause, details: { line: 4 } }
    await t.rejects(read(fileOf(['1 5 . A C . . . GT 0/1 0/0', line])), expected, line)
  }
  await t.rejects(read(fileOf([], { samples: 'a a' })), /two samples are named "a"/)
  await t.rejects(read(fileOf([], { samples: 'a\0' })), /control character/)
  await t.rejects(read(fileOf([], { version: '3.3' })), /VCFv4.0 to VCFv4.5/)
  const older = { version: '4.2', meta: ['##FORMAT=<ID=AD,Number=.,Type=Integer,Description="">'] }
  await t.resolves(read(fileOf([], older)), 'GATK declares AD like this')
  await t.resolves(read(fileOf(['1 5 . A C . . . GT |0|1 /1'], { version: '4.4' })))
})

t.test('a fault in a part that is not stored is one warning, and changes no part', async (t) => {
  const good = ['1 5 . A C . . . GT 0/1 0/0', '1 9 . A C . . . GT 0/1 1/1']
  const expected = await partOf(fileOf(good), 0)
  const spoiled = (old, text) => good.map((line) => line.replace(old, text))
  for (const [text, warning] of [
    [fileOf(spoiled('C .', 'C -1')), /^line 3: QUAL "-1".*\(and 1 more like it\)$/],
    [fileOf(spoiled('. GT', 'AC=1,2 GT')), /Number=A asks for 1/],
    [fileOf(spoiled('. GT', 'DP=1.5 GT')), /INFO "DP" is "1.5"/],
    [fileOf(spoiled('. GT', 'X=1;X=2 GT')), /"X" twice/],
    [fileOf(spoiled('. GT', ' GT')), /column 8 is empty/],
    [fileOf(spoiled('GT 0/1', 'GT:AD 0/1:2e+06,1')), /"AD" of sample "mother"/],
    [fileOf(good).replace('5\t.', '5\ta b'), /ID "a b"/],
    [
      fileOf(good, { meta: ['##INFO=<ID=X,Number=1,Type=int,Description=x>'] }),
      /^line 2: the Type/,
    ],
    [fileOf(good, { meta: ['##made by hand'] }), /##key=value/],
  ]) {
    const { variantCalls, warnings } = await read(text)
    t.match([variantCalls, warnings.length, warnings[0]], [3, 1, warning])
    t.equal(await partOf(text, 0), expected)
  }
  const many = Array.from({ length: 50 }, (_, at) => `##key${at}`)
  t.equal((await read(fileOf(good, { meta: many }))).warnings.at(-1), '30 more warnings')
  for (const version of ['4.0', '4.5'])
    t.match(await read(fileOf(good, { version })), { version, variantCalls: 3 })
})

t.test("the chromosomes' lengths decide the assembly before any name", async (t) => {
  const contig = (id, length) => `##contig=<ID=${id},length=${length}>`
  for (const [meta, assembly, warning] of [
    [['##reference=/refs/hg19.fa', contig('chr22', 50818468)], 'GRCh38', /names GRCh37, but/],
    [[contig(23, 155270560), '##reference=GRCh38'], 'GRCh37', /"23" has the length of GRCh37/],
    [['##reference=GRCh38', contig(1, 248387328)], 'T2T-CHM13', /names GRCh38/],
    [['##reference=/hg19_to_hg38/out.fa'], null, /names both/],
    [['##reference=hg19', contig('chrM', 16571)], 'GRCh37', /chrM/],
    [['##reference=/hg38/old/hs37d5.fa', contig(1, 1234)], 'GRCh37'],
    [['##contig=<ID=1,assembly=b37>'], 'GRCh37'],
  ]) {
    const report = await read(fileOf([], { meta }))
    t.equal(report.assembly, assembly)
    t.match(report.warnings?.join() ?? 'none', warning ?? /^none$/)
  }
  const mixed = [contig(1, 248956422), contig(2, 243199373)]
  await t.rejects(read(fileOf([], { meta: mixed })), /mixes assemblies/)
  const beyond = fileOf(['22 51000000 . A C . . . GT 0/1 0/0'], { meta: ['##reference=GRCh38'] })
  t.match((await read(beyond)).warnings, [/beyond the end of its chromosome in GRCh38/])
})

t.test('a file of another format is named', async (t) => {
  for (const [text, message] of [
    ['# Raw data\n#\n# rsid\tchromosome\tposition\tgenotype\n', /consumer raw data.*bcftools/],
    ['#download\nrsid\tchromosome\tposition\tallele1\tallele2\n', /consumer raw data/],
    ['##fileformat=MyHeritage\nRSID,CHROMOSOME,POSITION,RESULT\n', /consumer raw data/],
    ['"rs1","1","752566","AG"\r\n', /consumer raw data/],
    ['[Header]\nGSGT Version\t2.0\n', /Illumina/],
    ['1\trs1\t0\t752566\tA\tG\n', /PLINK/],
    ['@read\nACGT\n', /FASTQ/],
    ['PK\x03\x04\0\0', /ZIP/],
    ['Dear colleague\n', /first line must be/],
  ])
    await t.rejects(read(text), { code: 'VCF_INVALID', message, details: { line: 1 } })
})

t.test('limits end the reading of an endless file', async (t) => {
  function* endless(start, piece) {
    yield Buffer.from(start)
    for (const bytes = Buffer.from(piece); ;) yield bytes
  }
  await t.rejects(readVcf(endless(FAMILY, 'A'.repeat(2 ** 20))), { code: 'VCF_TOO_LARGE' })
  await t.rejects(readVcf(endless(FAMILY, '\n')), /too many empty lines/)
  const samples = Array.from({ length: 10_001 }, (_, at) => `s${at}`).join(' ')
  await t.rejects(read(fileOf([], { samples })), /at most 10000 samples/)
})

t.test('a damaged file is read or refused with a line, and each part of it is valid', async (t) => {
  const edit = fc.tuple(
    fc.nat(FAMILY.length),
    fc.nat(3),
    fc.constantFrom(...'\t\n.,:;=/|<>"#0 9A', ''),
  )
  const property = fc.property(fc.array(edit, { maxLength: 2 }), async (edits) => {
    let text = FAMILY
    for (const [at, length, put] of edits) text = text.slice(0, at) + put + text.slice(at + length)
    const report = await read(text).catch((error) => {
      if (error.code !== 'VCF_INVALID' || !(error.details.line > 0)) throw error
    })
    for (const column of report?.samples.keys() ?? []) await read(await partOf(text, column))
  })
  await t.resolves(fc.assert(property, { seed: 27, numRuns: 1_000 }))
})

t.test("a sample's part says nothing about the other samples", async (t) => {
  const child = await partOf(FAMILY, 1)
  t.strictSame(
    bodyOf(child),
    [
      'chr1 10 . A G . PASS . GT:DP 1|0:8',
      'chr1 30 . G A . LowQual . GT ./1',
      'chrX 5 . C T . FT . GT 1',
    ].map(tabs),
  )
  t.notMatch(child, /mother|AC=|PEDIGREE/)
  t.equal(bodyOf(await partOf(FAMILY, 0))[1], tabs('chr1 20 . T <DEL> . . END=70;SVLEN=-50 GT 1/1'))
  const header = child.slice(0, child.indexOf('\nchr1'))
  const parsed = new VcfParser({ header }).parseLine(bodyOf(child)[0])
  t.match(parsed.SAMPLES(), { child: { GT: ['1|0'], DP: [8] } }, 'another parser reads it')

  const alone = ['1 5 rs1 A C . . . GT 0/0', '1 6 . A C,G . . . GT 0/2'].map(tabs)
  t.strictSame(bodyOf(await partOf(fileOf(alone, { samples: 'one' }), 0)), alone)
})

t.test('only a file of several samples is kept from `record put`', async (t) => {
  await t.rejects(refuseCohortVcf([gzipSync(FAMILY)]), /2 samples.*stele genome put/)
  await t.rejects(refuseCohortVcf([Buffer.from(FAMILY.replace('4.3', '9'))]), /2 samples/)
  for (const other of [fileOf([], { samples: 'one' }), '%PDF-1.4\n', '\0\0DICM', '\x1f'])
    await t.resolves(refuseCohortVcf([Buffer.from(other)]))
})

t.test('alleles and chromosomes have one spelling', async (t) => {
  t.strictSame(['chr7', 'refseq:NC_000007.14', 'NC_000023.11', 'chrM'].map(contigOf), [
    '7',
    '7',
    'X',
    'MT',
  ])
  for (const [contig, names] of Object.entries({
    7: '07 Chr07 chromosome7 CM000669.2 NC_000007',
    X: '23 chr23 25 XY PAR1 PAR2 x CM000685.1',
    Y: '24 NC_000024.10 CM000686.2',
    MT: '26 chrMT NC_012920.1 J01415.2',
    'GL000207.1': 'GL000207.1',
  }))
    t.strictSame([...new Set(names.split(' ').map(contigOf))], [contig])
  const deletion = { start: 10, end: 11, ref: 'T', alt: '', type: 'DEL', slack: 1 }
  t.strictSame(trimAllele(9, 'att', 'AT'), deletion)
  t.strictSame(trimAllele(10, 'TTG', 'TG'), deletion, 'anchored on the right')
  const site = {
    pos: 20,
    ref: 'T',
    alts: ['<DUP:TANDEM>', '<NON_REF>', '*'],
    info: new Map([['SVLEN', '50']]),
  }
  t.match(alleleOf(site, 0), { start: 20, end: 70, type: 'DUP' })
  t.strictSame([alleleOf(site, 1), alleleOf(site, 2)], [undefined, undefined])
  const keyOf = ({ slack: _, ...allele }) => JSON.stringify(allele)
  const bases = fc.stringMatching(/^[AC]{1,4}$/)
  const property = fc.property(bases, bases, bases, (ref, alt, padding) => {
    const plain = trimAllele(5, ref, alt)
    const again = trimAllele(plain.start, plain.ref, plain.alt)
    const padded = trimAllele(5, ref + padding, alt + padding)
    return [again, padded].every((each) => keyOf(each) === keyOf(plain))
  })
  await t.resolves(fc.assert(property, { seed: 27 }))
})

t.test("an array's sites without bases are left out, and the others are kept", async (t) => {
  const site = (alleles, pos) => `1 ${pos} . ${alleles} . . . GT 0/1 1/1`
  const good = [site('A C', 5), site('G T', 20)]
  for (const alleles of ['I D', 'D I', 'd .', 'N D,I', '- AT', 'A -', 'A 0', '. .', 'R A']) {
    const text = fileOf([good[0], site(alleles, 9), good[1]])
    const { sites, warnings } = await read(text)
    t.equal(sites, 2, alleles)
    t.match(warnings.join(), /line 4: a site has the allele.*1 of 3 sites are left out/)
    t.equal(await partOf(text, 0), await partOf(fileOf(good), 0))
  }
  await t.rejects(read(fileOf([site('I D', 9)])), /no site has bases/)
})
