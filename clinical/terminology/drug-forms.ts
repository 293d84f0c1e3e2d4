/** The words that may stand beside a drug's name without making it another drug. Model-labelled. */

/** Where a local form acts. The first that fits counts, so an eye ointment is not for the skin. */
export const SITES = {
  eye: 'eye eyes ophthalmic ophth opth intravitreal colirio collyre augentropfen oftalmico 54485002 c38287',
  ear: 'ear ears otic auricular 10547007 c38192',
  nose: 'nasal intranasal nostril nostrils 46713006 c38284',
  lungs: `inhaled inhaler inhalation inhalant inh ih neb nebulizer nebuliser nebulization hfa mdi
    diskus ellipta respimat handihaler flexhaler turbuhaler inhalador 447694001 18679011000001101 c38216`,
  vagina: 'vaginal intrauterine pessary 16857009 c38313',
  mouth: 'mouthwash rinse dental toothpaste mucosal viscous',
  bowel: 'enema',
  rinse: 'flush lock dwell irrigation',
  skin: `topical topically cutaneous tp cream ointment oint lotion gel jelly foam shampoo soap crema
    pomada salbe topico 6064005 c38304`,
}

/** Forms that act on the whole body. Products of different forms stay on separate lines. */
export const FORMS = {
  slow: 'er xr xl sr cr la cd mr extended sustained controlled modified prolonged retard',
  injected: `injection injectable inj injector infusion drip iv im sc subcut intravenous intramuscular
    subcutaneous syringe vial pen cartridge kwikpen flexpen flextouch solostar inyectable`,
  patch: 'patch patches transdermal parche',
  liquid: 'syrup elixir liquid suspension susp jarabe',
  drops: 'drop drops gotas',
  rectal: 'rectal suppository suppositories',
  strong: 'ds concentrated',
}

/** Salts and esters that change how a drug is dosed. */
export const DISTINCT_SALTS = `succinate tartrate decanoate palmitate pamoate furoate valerate mofetil
  cypionate enanthate benzathine`

export const METALS = 'sodium sod sodico disodium potassium pot potasico calcium calcico magnesium'

export const SALTS = `hydrochloride hcl dihydrochloride clorhidrato hydrobromide hbr bromide sulfate
  bisulfate phosphate acetate citrate maleate mesylate besylate tosylate fumarate bitartrate oxalate
  gluconate lactate nitrate chloride propionate dipropionate acetonide xinafoate hyclate hippurate
  tromethamine medoxomil cilexetil axetil proxetil erbumine polacrilex dimesylate monohydrate
  dihydrate trihydrate anhydrous`

/** Words that say nothing about what is in a product. */
export const PLAIN_WORDS = `tablet tablets tab tabs tabletten tabletas filmtabletten capsule capsules
  cap caps capsulas caplet softgel comprimido comprimidos oral orally po by mouth solution soln solucion
  powder granules packet sachet spray aerosol lozenge gum film coated enteric ec dr delayed immediate ir
  release gastro resistant chewable disintegrating odt dispersible effervescent sublingual sl buccal
  metered dose dry actuat actuation prefilled auto system medicated pf usp human porcine micronized
  macrocrystals low strength adult starter pack product containing only precisely conventional
  in for as de per each once twice daily weekly bid tid qid prn mg mcg ml hr
  act base buffered tbl tabl comprime comprimes pellicule gelule kapseln hartkapseln compresse efg
  laxative recomb recombinant
  recubiertos clinical drug apo teva sandoz mylan accord ratiopharm hexal stada henning cinfa`

/** Words that announce a further ingredient. */
export const JOINING_WORDS = 'and with plus y con'

/** Drugs whose patches act locally, not on the whole body. */
export const LOCAL_PATCHES = ['lidocaine', 'diclofenac', 'capsaicin']
