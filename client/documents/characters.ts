/** Character sets, HTML's character references, and the Symbol font. */

/** Each name is followed by its character: all of HTML 4, and some of HTML 5. */
const NAMES = `
quot" num# percnt% amp& apos' lpar( rpar) ast* plus+ comma, period. sol/ colon: lt< equals= gt>
nbsp\u00a0 iexcl¡ cent¢ pound£ curren¤ yen¥ brvbar¦ sect§ uml¨ copy© ordfª laquo« not¬ shy\u00ad
reg® macr¯ deg° plusmn± pm± sup2² sup3³ acute´ microµ para¶ middot· cedil¸ sup1¹ ordmº raquo»
frac14¼ frac12½ half½ frac34¾ iquest¿ AgraveÀ AacuteÁ AcircÂ AtildeÃ AumlÄ AringÅ AEligÆ CcedilÇ
EgraveÈ EacuteÉ EcircÊ EumlË IgraveÌ IacuteÍ IcircÎ IumlÏ ETHÐ NtildeÑ OgraveÒ OacuteÓ OcircÔ
OtildeÕ OumlÖ times× OslashØ UgraveÙ UacuteÚ UcircÛ UumlÜ YacuteÝ THORNÞ szligß agraveà aacuteá
acircâ atildeã aumlä aringå aeligæ ccedilç egraveè eacuteé ecircê eumlë igraveì iacuteí icircî
iumlï ethð ntildeñ ograveò oacuteó ocircô otildeõ oumlö divide÷ oslashø ugraveù uacuteú ucircû
uumlü yacuteý thornþ yumlÿ OEligŒ oeligœ ScaronŠ scaronš YumlŸ fnofƒ circˆ tilde˜ AlphaΑ BetaΒ
GammaΓ DeltaΔ EpsilonΕ ZetaΖ EtaΗ ThetaΘ IotaΙ KappaΚ LambdaΛ MuΜ NuΝ XiΞ OmicronΟ PiΠ RhoΡ SigmaΣ
TauΤ UpsilonΥ PhiΦ ChiΧ PsiΨ OmegaΩ alphaα betaβ gammaγ deltaδ epsilonε zetaζ etaη thetaθ iotaι
kappaκ lambdaλ muμ nuν xiξ omicronο piπ rhoρ sigmafς sigmaσ tauτ upsilonυ phiφ chiχ psiψ omegaω
thetasymϑ upsihϒ pivϖ ensp\u2002 emsp\u2003 thinsp\u2009 zwnj\u200c zwj\u200d lrm\u200e rlm\u200f
hyphen‐ ndash– mdash— lsquo‘ rsquo’ sbquo‚ ldquo“ rdquo” bdquo„ dagger† Dagger‡ bull• hellip…
permil‰ prime′ Prime″ lsaquo‹ rsaquo› oline‾ frasl⁄ euro€ imageℑ weierp℘ realℜ trade™ alefsymℵ
larr← uarr↑ rarr→ darr↓ harr↔ crarr↵ lArr⇐ uArr⇑ rArr⇒ dArr⇓ hArr⇔ forall∀ part∂ exist∃ empty∅
nabla∇ isin∈ notin∉ ni∋ prod∏ sum∑ minus− lowast∗ radic√ prop∝ infin∞ ang∠ and∧ or∨ cap∩ cup∪ int∫
there4∴ sim∼ cong≅ asymp≈ approx≈ ne≠ equiv≡ le≤ leq≤ ge≥ geq≥ sub⊂ sup⊃ nsub⊄ sube⊆ supe⊇ oplus⊕
otimes⊗ perp⊥ sdot⋅ lceil⌈ rceil⌉ lfloor⌊ rfloor⌋ lang〈 rang〉 loz◊ female♀ male♂ spades♠ clubs♣
hearts♥ diams♦ check✓ cross✗`
const ENTITIES = new Map(NAMES.split(/[ \n]/).map((each) => [each.slice(0, -1), each.slice(-1)]))
const WINDOWS_FROM_128 = '€�‚ƒ„…†‡ˆ‰Š‹Œ�Ž��‘’“”•–—˜™š›œ�žŸ'
const TYPED = 'abcdefghiklmnpqrstwDSW£³¹»´¸¬\u00ad®¯·Ö'
const IN_SYMBOL = 'αβχδεφγηικλµνπθρστωΔΣΩ≤≥≠≈×÷←↑→↓•√'

const asWindows = (words: string): string =>
  words.replace(/[\x80-\x9f]/g, (each) => WINDOWS_FROM_128[each.charCodeAt(0) - 128]!)

/** Word processors write "µg" as "mg", with the m in the Symbol font. */
export const fromSymbolFont = (words: string): string =>
  words
    .replace(/[\uf020-\uf0ff]/g, (each) => String.fromCharCode(each.charCodeAt(0) - 0xf000))
    .replace(/./g, (each) => IN_SYMBOL[TYPED.indexOf(each)] ?? each)

export const decodeEntities = (words: string): string =>
  words.replace(
    /&(#x[\da-f]{1,6}|#\d{1,7}|\w{2,8}(?=;)|nbsp|micro|deg|amp|[lg]t);?/gi,
    (entity, name: string) => {
      if (name[0] !== '#') return ENTITIES.get(name) ?? ENTITIES.get(name.toLowerCase()) ?? entity
      const point = Number(name.replace('#', '0'))
      return point > 0 && point <= 0x10ffff ? asWindows(String.fromCodePoint(point)) : entity
    },
  )

/** Uses the first character set that is known and fits, or else Windows-1252. */
export function decodeText(bytes: Uint8Array, ...charsets: (string | undefined)[]): string {
  for (const charset of charsets.filter(Boolean))
    try {
      return asWindows(new TextDecoder(charset, { fatal: true }).decode(bytes))
    } catch (error) {
      if (!(error instanceof RangeError || error instanceof TypeError)) throw error
    }
  return asWindows(new TextDecoder('windows-1252').decode(bytes))
}
