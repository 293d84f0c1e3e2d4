// The fuzzer's samples, grammars and extreme inputs for VCF, EPCIS and GS1 codes.
import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { epcisDocument, objectEvent, xmlDocument, xmlEvent } from '../../helpers/inputs/epcis.ts'

const many = (length, make) => Array.from({ length }, (_, at) => make(at)).join('')
const tabs = (text) => text.replaceAll(' ', '\t')
const vcfOf = (samples, lines, meta = '') =>
  `##fileformat=VCFv4.3\n${meta}${tabs(`#CHROM POS ID REF ALT QUAL FILTER INFO FORMAT ${samples}\n${lines}\n`)}`

const FAMILY = vcfOf(
  'mother child',
  `chr1 10 rs5 ACGT GCG,GTGT 9 PASS AC=1,1;XQ=0.5 GT:AD:DP:PS 0/1:3,4,0:7 2|1:3,0,5:8:10
chr1 20 . T <DEL> . . SVLEN=-50;END=70 GT 1/1 ./.
chr1 30 . G G]chr2:5] . LowQual . GT 0/0 ./1
23 5 . CTT *,CT . . . GT:FT:GQ 0/1 2:shallow:9`,
  `##reference=file:///hg38.fa
##contig=<ID=chr1,length=248956422,assembly=GRCh38>
##INFO=<ID=XQ,Number=A,Type=Float,Description="A \\"quoted\\", text">
##META=<ID=Assay,Number=.,Type=String,Values=[Genome, Exome]>
`,
)

const EPC = 'urn:epc:id:sgtin:9506000.013435.S1'
const GOODS = `<epcList><epc>${EPC}</epc></epcList>`
const OBSERVED = `${GOODS}<action>OBSERVE</action>`
const SHIPMENT = xmlDocument(
  xmlEvent(`${GOODS}<action>ADD</action><bizStep>urn:epcglobal:cbv:bizstep:commissioning</bizStep>
    <extension><ilmd><cbvmda:lotNumber>L1</cbvmda:lotNumber>
    <cbvmda:itemExpirationDate>2031-06-30</cbvmda:itemExpirationDate></ilmd></extension>`) +
    xmlEvent(`${OBSERVED}<bizStep>urn:epcglobal:cbv:bizstep:shipping</bizStep>
    <readPoint><id>https://id.gs1.org/414/9506000000015</id></readPoint><destinationList>
    <destination type="cbv:SDT-location">urn:epc:id:sgln:9506000.00001.0</destination>
    </destinationList><sensorElementList><sensorElement>
    <sensorReport type="gs1:Temperature" value="4.5" uom="CEL" time="2026-03-01T12:00:00Z"/>
    </sensorElement></sensorElementList><a:tagList><a:tag unit="mg">a:1</a:tag></a:tagList>`),
)
const example = (name) =>
  readFileSync(new URL(`../../../examples/drugs/${name}.jsonld`, import.meta.url))

export const GENOME_AND_DRUG_FORMATS = {
  vcf: {
    samples: [FAMILY, FAMILY, FAMILY.replace('4.3', '4.1'), gzipSync(FAMILY)],
    corpus: ['genomics', '{made-up/*,vcf/*,vcf/*/passed/*}.vcf'],
    unit: /\n[^\n]+/,
    value: /(?<=[\t=,:])[^\t\n,:;>]+/,
    tokens: '\t , : ; = / | . < > " \\ # A AC ,A /1 <DUP> 2147483647 \n#CHROM'.split(' '),
    levels: [['<', '>']],
  },
  epcisJson: {
    samples: ['1-manufacturer', '2-wholesaler'].map(example),
    corpus: ['epcis', '{documents/Capture/Documents/*.json,event-hash/examples/*.jsonld}'],
    unit: /\{[^{}]*\},|"[\w:]+": ?"[^"]*",/,
    value: /(?<=": ?)(?:"[^"]*"|[\d.]+|\{[^{}]*\}|\[[^[\]]*\])|(?<=[:./])\w+/,
    tokens: '{ [ , " {} [] [null] "\\ud800" "cbvmda:x" {"toString":0} % /01/ /21/ . _1'.split(' '),
    levels: [
      ['[', ']'],
      ['{"a:b":', '}'],
    ],
  },
  epcisXml: {
    samples: [SHIPMENT],
    corpus: ['epcis', '**/*.xml'],
    unit: /<[\w:]+[^<>]{0,500}\/>|<([\w:]+)(?: [^<>]{0,500})?>(?:(?!<\1\b)[^]){0,2000}?<\/\1>/,
    value: /(?<==")[^"]*|(?<=>)[^<\s][^<]*/,
    tokens: '<a/> <type/> <epc/> <!----> <![CDATA[a]]> &amp; &#xD800; &a; < " a: ns1: %'.split(' '),
    levels: [
      ['<extension>', '</extension>'],
      ['<b:xList xmlns:b="urn:b">', '</b:xList>'],
    ],
  },
  gs1: {
    samples: [
      ']d201095060001343521727123110AB1\x1d21S1',
      '010950600013435221S11727123110AB17101234567',
      '(01)09506000134352(17)271231(10)AB1(21)S\\(12)',
      'https://id.gs1.org/01/09506000134352/10/AB1/21/%531?17=271231',
    ],
    unit: /\(\d+\)[^(]*|\/\d+\/[^/]*|(?:10|17|21)\w{1,6}/,
    value: /\w{1,6}/,
    tokens: '\x1d <GS> ( ) \\ / ? & = % # 10 17 21 710 (21) /01/'.split(' '),
    levels: [['(', ')']],
  },
}

const extended = (fields) => xmlDocument(xmlEvent(OBSERVED + fields))

export const GENOME_AND_DRUG_EXTREMES = {
  vcf: [
    [
      'many open brackets in the header',
      'read',
      () => vcfOf('one', '', `##META=<${many(100_000, (at) => `${at}=[,`)}>\n`),
    ],
    [
      'a new sequence in each line',
      'VCF_TOO_LARGE',
      () =>
        vcfOf(
          'one',
          many(100_001, (at) => `c${at} 1 . A . . . . DP 1\n`),
        ),
    ],
    [
      'many ALT alleles, each with a length',
      'read',
      () =>
        vcfOf('one', `1 1 . A ${'<DEL>,'.repeat(50_000)}C . . SVLEN=${'5,'.repeat(50_000)}5 GT 1`),
    ],
    [
      'a long REF for many called alleles',
      'VCF_INVALID',
      () =>
        vcfOf(
          'one',
          `1 1 . ${'A'.repeat(2 ** 20)} C${',C'.repeat(400)} . . . GT 0${many(400, (at) => `/${at + 1}`)}`,
        ),
    ],
    [
      'many long joined variants',
      'read',
      () =>
        vcfOf(
          'one',
          many(30, () => `1 1 . ${'A'.repeat(1000)} ${'C'.repeat(1000)} . . . GT 1\n`),
        ),
    ],
    [
      'a long line of folders and quotes in the header',
      'read',
      () =>
        vcfOf(
          'one',
          '',
          `##assembly=${'a://'.repeat(200_000)}\n##INFO=<A="${'";"'.repeat(300_000)}>\n`,
        ),
    ],
  ],
  epcisXml: [
    ['two million elements', 'EPCIS_TOO_LARGE', () => extended('<a/>'.repeat(2_000_000))],
    [
      'many attributes in a long namespace',
      'EPCIS_TOO_LARGE',
      () => extended(`<a:x xmlns:b="${'b'.repeat(1e6)}"${many(1e5, (at) => ` b:a${at}=""`)}/>`),
    ],
    [
      'many namespaces with one prefix',
      'read',
      () => extended(many(4_000, (at) => `<b:x xmlns:b="urn:${at}">ns${at}:</b:x>`)),
    ],
    [
      'text between many wrappers',
      'read',
      () => extended(`<a:x>${'some text<extension/>'.repeat(30_000)}</a:x>`),
    ],
  ],
  epcisJson: [
    [
      'a long link with many keys',
      'read',
      () => epcisDocument([objectEvent({ epcList: [`https://a${'/01/1'.repeat(200_000)}`] })]),
    ],
    [
      'a long number',
      'read',
      () => epcisDocument([objectEvent({ 'a:b': `${'1'.repeat(1_000_000)}x` })]),
    ],
  ],
  gs1: [
    [
      'identifiers at every place',
      'GS1_CODE_INVALID',
      () => `0109506000134352${'1021710'.repeat(9)}`,
    ],
  ],
}
