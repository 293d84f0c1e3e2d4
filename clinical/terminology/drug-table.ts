/**
 * Common drugs. The table is model-labelled: no pharmacist has reviewed it.
 *
 * An entry is `ingredient RXNORM-CODE: other name, Brand`, and ends at `;` or with its line.
 * A combination is `ingredient + ingredient: Brand`. Parentheses hold the form that a brand implies,
 * or in a heading the usual form of its drugs. Regular Spanish spellings, such as "warfarina", need
 * no entry. Leave out a brand that is sold with different ingredients, such as Zantac or Dulcolax.
 */
export const DRUG_TABLE = `
# Clotting and blood
warfarin 11289: Coumadin, Jantoven, Marevan, Aldocumar; acenocoumarol 154: acenocumarol, Sintrom
phenprocoumon 8150: Marcumar, Marcoumar; apixaban 1364430: Eliquis; rivaroxaban 1114195: Xarelto
edoxaban 1599538: Savaysa, Lixiana; dabigatran: dabigatran etexilate, Pradaxa
heparin 5224: unfractionated heparin; enoxaparin 67108: Lovenox, Clexane; dalteparin 67109: Fragmin
tinzaparin 69646: Innohep; fondaparinux 321208: Arixtra; bivalirudin 60819: Angiomax
aspirin 1191: asa, acetylsalicylic acid, acido acetilsalicilico, Ecotrin, Aspir, Adiro, Bayer Aspirin
clopidogrel 32968: Plavix; prasugrel 613391: Effient, Efient; ticagrelor 1116632: Brilinta, Brilique
dipyridamole 3521: Persantine; cilostazol 21107: Pletal; pentoxifylline 8013: Trental
alteplase 8410: Activase; tenecteplase 259280: TNKase; argatroban 15202
tranexamic acid 10691: Lysteda, Cyklokapron; phytonadione 8308: phytomenadione, vitamin k1, Mephyton
epoetin alfa 105694: Epogen, Procrit, Retacrit; darbepoetin alfa 283838: darbepoetin, Aranesp
filgrastim 68442: Neupogen, Zarxio; pegfilgrastim 338036: Neulasta

# Heart and blood pressure
lisinopril 29046: Zestril, Prinivil; enalapril 3827: Vasotec, Renitec; captopril 1998: Capoten
ramipril 35296: Altace, Tritace; benazepril 18867: Lotensin; quinapril 35208: Accupril
perindopril 54552: Aceon, Coversyl; fosinopril 50166: Monopril; trandolapril 38454: Mavik
losartan 52175: Cozaar; valsartan 69749: Diovan; irbesartan 83818: Avapro, Aprovel
candesartan 214354: Atacand; olmesartan 321064: Benicar, Olmetec; telmisartan 73494: Micardis
metoprolol 6918: metoprolol succinate (succinate er), Lopressor (tartrate), Toprol (succinate er), Betaloc
atenolol 1202: Tenormin
bisoprolol 19484: Zebeta, Concor, Cardicor; carvedilol 20352: Coreg; nebivolol 31555: Bystolic
propranolol 8787: Inderal; labetalol 6185: Trandate; nadolol 7226: Corgard; esmolol 49737: Brevibloc
amlodipine 17767: Norvasc, Istin; nifedipine 7417: Procardia, Adalat; felodipine 4316: Plendil
nicardipine 7396: Cardene; nimodipine 7426: Nimotop; lercanidipine 135056: Zanidip
diltiazem 3443: Cardizem, Tildiem, Adizem, Tiazac (er), Cartia XT (er); verapamil 11170: Calan, Isoptin, Verelan (er)
furosemide 4603: frusemide, Lasix, Seguril; torsemide 38413: torasemide, Demadex
bumetanide 1808: Bumex; hydrochlorothiazide 5487: hctz, Microzide; chlorothiazide 2396: Diuril
chlorthalidone 2409: Thalitone; indapamide 5764: Lozol; metolazone 6916: Zaroxolyn
bendroflumethiazide 1369: bendrofluazide; acetazolamide 167: Diamox; mannitol 6628
spironolactone 9997: Aldactone; eplerenone 298869: Inspra; finerenone: Kerendia
amiloride 644: Midamor; triamterene 10763: Dyrenium; tolvaptan 358257: Samsca
hydralazine 5470: Apresoline; minoxidil 6984: Loniten, Rogaine (topical); methyldopa 6876: Aldomet
clonidine 2599: Catapres; doxazosin 49276: Cardura; prazosin 8629: Minipress; terazosin 37798: Hytrin
nitroglycerin 4917: ntg, glyceryl trinitrate, gtn, Nitrostat, Nitrolingual, Nitro-Dur (patch)
isosorbide mononitrate: Imdur (er); isosorbide dinitrate 6058: Isordil; nitroprusside 7476
ranolazine 35829: Ranexa; ivabradine 1649480: Corlanor, Procoralan; sacubitril 1656328
amiodarone 703: Cordarone, Pacerone; dronedarone 233698: Multaq; sotalol 9947: Betapace
flecainide 4441: Tambocor; propafenone 8754: Rythmol; dofetilide 49247: Tikosyn; mexiletine 6926
digoxin 3407: Lanoxin, Digitek, Digox; adenosine 296: Adenocard; atropine 1223
epinephrine 3992: adrenaline, EpiPen, Auvi-Q; norepinephrine 7512: noradrenaline, Levophed
dopamine 3628; dobutamine 3616; milrinone 52769; vasopressin 11149: Vasostrict
phenylephrine 8163; ephedrine 3966; midodrine 6963: ProAmatine; bosentan 75207: Tracleer
atorvastatin 83367: Lipitor; simvastatin 36567: Zocor; rosuvastatin 301542: Crestor
pravastatin 42463: Pravachol; lovastatin 6472: Mevacor; pitavastatin 861634: Livalo
fluvastatin 41127: Lescol; ezetimibe 341248: Zetia, Ezetrol; fenofibrate 8703: Tricor
gemfibrozil 4719: Lopid; evolocumab 1665684: Repatha; alirocumab 1659152: Praluent
cholestyramine 2447: Questran; colesevelam 141626: Welchol; niacin 7393: nicotinic acid, Niaspan (er)
sacubitril + valsartan: Entresto; hydrochlorothiazide + lisinopril: Zestoretic, Prinzide
hydrochlorothiazide + losartan: Hyzaar; hydrochlorothiazide + valsartan: Diovan HCT, Co-Diovan
hydrochlorothiazide + irbesartan: Avalide; hydrochlorothiazide + triamterene: Dyazide, Maxzide
amlodipine + benazepril: Lotrel; amlodipine + valsartan: Exforge; amlodipine + atorvastatin: Caduet
ezetimibe + simvastatin: Vytorin; aspirin + dipyridamole: Aggrenox

# Diabetes
insulin glargine 274783: glargine, Lantus, Abasaglar, Basaglar, Semglee, Toujeo (concentrated)
insulin detemir 139825: detemir, Levemir; insulin degludec 1670007: degludec, Tresiba
insulin lispro 86009: lispro, Humalog, Admelog, Lyumjev; insulin glulisine 400008: glulisine, Apidra
insulin aspart 51428: aspart, Novolog, NovoRapid, Fiasp
insulin regular 253182: regular insulin, insulin human regular, Humulin R, Novolin R, Actrapid
insulin isophane 1605101: isophane insulin, insulin nph, nph insulin, Humulin N, Novolin N, Humulin I, Insulatard
insulin aspart protamine 352385: insulin asp prt
insulin aspart + insulin aspart protamine: Novolog Mix, NovoMix
insulin lispro protamine 314684; insulin lispro + insulin lispro protamine: Humalog Mix
metformin 6809: Glucophage, Glumetza (er), Fortamet (er), Dianben; pioglitazone 33738: Actos
glipizide 4821: Glucotrol; glyburide 4815: glibenclamide, Diabeta, Micronase
glimepiride 25789: Amaryl; gliclazide 4816: Diamicron; repaglinide 73044: Prandin; acarbose 16681
sitagliptin 593411: Januvia; linagliptin 1100699: Tradjenta, Trajenta; saxagliptin 857974: Onglyza
alogliptin 1368001: Nesina; vildagliptin 596554: Galvus; canagliflozin 1373458: Invokana
empagliflozin 1545653: Jardiance; dapagliflozin 1488564: Farxiga, Forxiga
semaglutide 1991302: Ozempic, Wegovy, Rybelsus; liraglutide 475968: Victoza, Saxenda
dulaglutide 1551291: Trulicity; exenatide 60548: Byetta, Bydureon (er)
tirzepatide 2601723: Mounjaro, Zepbound; glucagon 4832: GlucaGen, Gvoke; glucose 4850: dextrose
metformin + sitagliptin: Janumet; empagliflozin + metformin: Synjardy; dapagliflozin + metformin: Xigduo

# Hormones, bones and the urinary tract
levothyroxine 10582: l-thyroxine, thyroxine, Synthroid, Tirosint, Eltroxin, Levoxyl, Levothroid, Unithroid, Euthyrox, Eutirox
liothyronine 10814: Cytomel; methimazole 6835: thiamazole, Tapazole; carbimazole 2020
propylthiouracil 8794: ptu; prednisone 8640: Deltasone; prednisolone 8638: Orapred, Pred Forte (eye)
methylprednisolone 6902: Medrol, Solu-Medrol (injection); dexamethasone 3264: Decadron
hydrocortisone 5492: Cortef, Solu-Cortef (injection); fludrocortisone 4452: Florinef
triamcinolone 10759: Kenalog, Nasacort (nasal); betamethasone 1514: Celestone, Diprolene (topical)
estradiol 4083: oestradiol, Estrace, Vagifem (vaginal); conjugated estrogens 4099: Premarin
ethinyl estradiol 4124: ethinylestradiol; levonorgestrel 6373: Mirena (intrauterine)
norethindrone 7514: norethisterone; norgestimate 31994; desogestrel 22656; drospirenone 11636
etonogestrel 14584: Nexplanon; medroxyprogesterone 6691: Provera, Depo-Provera (injection)
progesterone 8727: Prometrium; megestrol 6703: Megace; testosterone 10379: AndroGel (transdermal)
drospirenone + ethinyl estradiol: Yaz, Yasmin; ethinyl estradiol + norgestimate: Sprintec
desmopressin 3251: DDAVP; octreotide 7617: Sandostatin; cabergoline 47579; oxytocin 7824: Pitocin
alendronate 46041: alendronic acid, Fosamax; risedronate 73056: risedronic acid, Actonel
ibandronate 115264: ibandronic acid, Boniva; zoledronic acid 77655: zoledronate, Reclast, Zometa
denosumab 993449: Prolia, Xgeva; raloxifene 72143: Evista; teriparatide 32915: Forteo
tamsulosin 77492: Flomax; alfuzosin 17300: Uroxatral; finasteride 25025: Proscar, Propecia
dutasteride 228790: Avodart; oxybutynin 32675: Ditropan; tolterodine 119565: Detrol
solifenacin 322167: Vesicare; mirabegron 1300786: Myrbetriq, Betmiga; phenazopyridine 8120: Pyridium
sildenafil 136411: Viagra, Revatio; tadalafil 358263: Cialis, Adcirca

# Pain and anaesthesia
acetaminophen 161: paracetamol, apap, Tylenol, Panadol, Mapap, Ofirmev (injection)
ibuprofen 5640: Advil, Motrin, Nurofen, Brufen; naproxen 7258: Aleve, Naprosyn, Anaprox
diclofenac 3355: Voltaren, Voltarol; meloxicam 41493: Mobic; celecoxib 140587: Celebrex
ketorolac 35827: Toradol, Acular (eye); indomethacin 5781: Indocin; etodolac 24605; nabumetone 31448
ketoprofen 6142; piroxicam 8356: Feldene; etoricoxib 307296: Arcoxia; dipyrone 3523: metamizole, Nolotil
morphine 7052: MS Contin (er), Kadian (er), Oramorph, Zomorph (er), MST Continus (er), Sevredol; oxycodone 7804: OxyContin (er), Roxicodone, OxyNorm, Longtec (er), Shortec
hydromorphone 3423: Dilaudid; hydrocodone 5489: Hysingla (er); oxymorphone 7814: Opana
fentanyl 4337: Duragesic (patch), Sublimaze (injection); remifentanil 73032; sufentanil 56795
tramadol 10689: Ultram; tapentadol 787390: Nucynta; codeine 2670; dihydrocodeine 23088
methadone 6813: Dolophine, Methadose; buprenorphine 1819: Subutex, Butrans (patch), Belbuca
meperidine 6754: pethidine, Demerol; naloxone 7242: Narcan; naltrexone 7243: Revia, Vivitrol (injection)
acetaminophen + oxycodone: Percocet, Endocet; acetaminophen + hydrocodone: Norco, Vicodin, Lortab
aspirin + hydrocodone: Lortab ASA
acetaminophen + codeine: co-codamol, Tylenol 2, Tylenol 3, Tylenol 4
acetaminophen + tramadol: Ultracet, Zaldiar; buprenorphine + naloxone: Suboxone, Zubsolv
butalbital 19860; caffeine 1886; acetaminophen + butalbital + caffeine: Fioricet
sumatriptan 37418: Imitrex, Imigran; rizatriptan 88014: Maxalt; zolmitriptan 135775: Zomig
cyclobenzaprine 21949: Flexeril; baclofen 1292: Lioresal; tizanidine 57258: Zanaflex
methocarbamol 6845: Robaxin; carisoprodol 2101: Soma; dantrolene 3105: Dantrium
allopurinol 519: Zyloprim, Zyloric; febuxostat 73689: Uloric; colchicine 2683: Colcrys; probenecid 8698
lidocaine 6387: lignocaine, Xylocaine, Lidoderm (patch); bupivacaine 1815: Marcaine; ropivacaine 35780
propofol 8782: Diprivan; ketamine 6130: Ketalar; etomidate 4177; dexmedetomidine 48937: Precedex
succinylcholine 10154: suxamethonium; rocuronium 68139; vecuronium 71535; cisatracurium 319864
neostigmine 7315; sugammadex 1726988: Bridion; glycopyrrolate: glycopyrronium, Robinul

# Mind and nerves
sertraline 36437: Zoloft, Lustral; fluoxetine 4493: Prozac; paroxetine 32937: Paxil, Seroxat
citalopram 2556: Celexa, Cipramil; escitalopram 321988: Lexapro, Cipralex; fluvoxamine 42355: Luvox
venlafaxine 39786: Effexor; desvenlafaxine 734064: Pristiq; duloxetine 72625: Cymbalta
bupropion 42347: Wellbutrin, Zyban; mirtazapine 15996: Remeron; trazodone 10737: Desyrel
amitriptyline 704: Elavil; nortriptyline 7531: Pamelor; imipramine 5691: Tofranil; doxepin 3638
clomipramine 2597: Anafranil; vortioxetine 1455099: Trintellix; phenelzine 8123: Nardil
lithium 6448: lithium carbonate, lithium citrate, Lithobid (er), Camcolit, Priadel (er)
quetiapine 51272: Seroquel; olanzapine 61381: Zyprexa; risperidone 35636: Risperdal
aripiprazole 89013: Abilify; ziprasidone 115698: Geodon; clozapine 2626: Clozaril, Leponex
lurasidone 1040028: Latuda; paliperidone 679314: Invega; haloperidol 5093: Haldol
chlorpromazine 2403: Thorazine; fluphenazine 4496; perphenazine 8076; buspirone 1827: Buspar
lorazepam 6470: Ativan, Orfidal; alprazolam 596: Xanax; clonazepam 2598: Klonopin, Rivotril
diazepam 3322: Valium; midazolam 6960: Versed; temazepam 10355: Restoril; oxazepam 7781
chlordiazepoxide 2356: Librium; clobazam 21241: Onfi; flumazenil 4457; melatonin 6711
zolpidem 39993: Ambien, Stilnox; zopiclone 40001; eszopiclone 461016: Lunesta; ramelteon 596205: Rozerem
methylphenidate 6901: Ritalin, Concerta (er); lisdexamfetamine 700810: Vyvanse, Elvanse
amphetamine 725; dextroamphetamine 3288: dexamfetamine; amphetamine + dextroamphetamine: Adderall
atomoxetine 38400: Strattera; guanfacine 40114: Intuniv (er); modafinil 30125: Provigil
nicotine 7407: Nicorette, Nicoderm (patch); varenicline 591622: Chantix, Champix
disulfiram 3554: Antabuse; acamprosate 82819: Campral; phentermine 8152
gabapentin 25480: Neurontin; pregabalin 187832: Lyrica; levetiracetam 114477: Keppra
valproate 40254: valproic acid, divalproex, Depakote, Depakene, Depakine, Epilim
lamotrigine 28439: Lamictal; topiramate 38404: Topamax; lacosamide 623400: Vimpat
carbamazepine 2002: Tegretol; oxcarbazepine 32624: Trileptal; zonisamide 39998: Zonegran
phenytoin 8183: Dilantin, Epanutin; fosphenytoin 72236: Cerebyx; ethosuximide 4135: Zarontin
phenobarbital 8134: phenobarbitone; primidone 8691: Mysoline; riluzole 35623: Rilutek
levodopa 6375; carbidopa 2019; carbidopa + levodopa: co-careldopa, Sinemet, Rytary (er)
benserazide 1374; benserazide + levodopa: co-beneldopa, Madopar; entacapone 60307: Comtan
pramipexole 746741: Mirapex; ropinirole 72302: Requip; rasagiline 134748: Azilect; selegiline 9639
amantadine 620: Symmetrel; benztropine 1424: benzatropine, Cogentin; pyridostigmine 9000: Mestinon
donepezil 135447: Aricept; memantine 6719: Namenda; rivastigmine 183379: Exelon; galantamine 4637
cariprazine: Vraylar; brexpiprazole: Rexulti; vilazodone: Viibryd; dexmethylphenidate: Focalin
rimegepant: Nurtec; ubrogepant: Ubrelvy; brivaracetam: Briviact; suvorexant: Belsomra

# Infections
amoxicillin 723: Amoxil; ampicillin 733; piperacillin 8339; nafcillin 7233; oxacillin 7773
penicillin v 7984: penicillin vk, phenoxymethylpenicillin; penicillin g 7980: benzylpenicillin
dicloxacillin 3356; floxacillin 4448: flucloxacillin; sulbactam 10167; tazobactam 37617
clavulanate 48203: clavulanic acid; amoxicillin + clavulanate: co-amoxiclav, Augmentin
ampicillin + sulbactam: Unasyn; piperacillin + tazobactam: Zosyn, Tazocin
cephalexin 2231: Keflex; cefazolin 2180: Ancef; cefadroxil 2177; cefaclor 2176; cefoxitin 2189
cefuroxime 2194: Ceftin, Zinnat; cefdinir 25037: Omnicef; cefpodoxime 20489; cefixime 25033: Suprax
ceftriaxone 2193: Rocephin; cefotaxime 2186; ceftazidime 2191: Fortaz; cefepime 20481: Maxipime
meropenem 29561: Merrem; ertapenem 325642: Invanz; imipenem 5690; cilastatin 2540; aztreonam 1272
azithromycin 18631: Zithromax, Z-Pak; clarithromycin 21212: Biaxin, Klacid; erythromycin 4053
ciprofloxacin 2551: Cipro, Ciloxan (eye); levofloxacin 82122: Levaquin, Tavanic
moxifloxacin 139462: Avelox, Vigamox (eye); ofloxacin 7623: Ocuflox (eye)
doxycycline 3640: Vibramycin, Doryx; minocycline 6980: Minocin; tetracycline 10395
gentamicin 1596450; tobramycin 10627: Tobrex (eye); amikacin 641; neomycin 7299; polymyxin b 8536
vancomycin 11124: Vancocin; linezolid 190376: Zyvox; daptomycin 22299: Cubicin
clindamycin 2582: Cleocin; metronidazole 6922: Flagyl; rifaximin 35619: Xifaxan
nitrofurantoin 7454: Macrobid, Macrodantin; fosfomycin 4550: Monurol; methenamine 6832: Hiprex
sulfamethoxazole 10180; trimethoprim 10829; chloramphenicol 2348; fidaxomicin 1111103: Dificid
sulfamethoxazole + trimethoprim: co-trimoxazole, cotrimoxazole, tmp-smx, smx-tmp, Bactrim, Septra, Septrin
rifampin 9384: rifampicin, Rifadin; isoniazid 6038; ethambutol 4110; pyrazinamide 8987; dapsone 3108
fluconazole 4450: Diflucan; itraconazole 28031: Sporanox; voriconazole 121243: Vfend
posaconazole 282446: Noxafil; micafungin 325887: Mycamine; caspofungin 140108; amphotericin b
nystatin 7597; terbinafine 37801; ketoconazole 6135: Nizoral; clotrimazole 2623; miconazole 6932
acyclovir 281: Zovirax; valacyclovir 73645: Valtrex; famciclovir 68099: Famvir; ganciclovir 4678
valganciclovir 275891: Valcyte; oseltamivir 260101: Tamiflu; remdesivir: Veklury
tenofovir disoproxil 300195: Viread; tenofovir alafenamide 1721603: Vemlidy; entecavir 306266: Baraclude
emtricitabine 276237: Emtriva; lamivudine 68244: Epivir; abacavir 190521: Ziagen; zidovudine 11413
dolutegravir 1433868: Tivicay; raltegravir 719872: Isentress; bictegravir 1999660
darunavir 460132: Prezista; ritonavir 85762: Norvir; efavirenz 195085: Sustiva; nirmatrelvir
emtricitabine + tenofovir disoproxil: Truvada; emtricitabine + tenofovir alafenamide: Descovy
bictegravir + emtricitabine + tenofovir alafenamide: Biktarvy; nirmatrelvir + ritonavir: Paxlovid
abacavir + dolutegravir + lamivudine: Triumeq; atovaquone 60212: Mepron; ivermectin 6069; albendazole 430

# Cancer and immunity
methotrexate 6851: mtx, Trexall, Metoject (injection), Otrexup (injection); azathioprine 1256: Imuran; leflunomide 27169: Arava
hydroxychloroquine 5521: hcq, hidroxicloroquina, Plaquenil; sulfasalazine 9524: Azulfidine, Salazopyrin
tacrolimus 42316: Prograf, Adoport, Advagraf (er), Envarsus (er), Protopic (topical); sirolimus 35302: Rapamune
cyclosporine 3008: Neoral, Sandimmune, Restasis (eye); everolimus 141704: Afinitor
mycophenolate: mmf (mofetil), mycophenolic acid, CellCept (mofetil), Myfortic; tofacitinib 1357536: Xeljanz
adalimumab 327361: Humira; etanercept 214555: Enbrel; infliximab 191831: Remicade
rituximab 121191: Rituxan, MabThera; tocilizumab 612865: Actemra; ustekinumab 847083: Stelara
dupilumab 1876376: Dupixent; omalizumab 302379: Xolair; secukinumab 1599788: Cosentyx
tamoxifen 10324: Nolvadex; anastrozole 84857: Arimidex; letrozole 72965: Femara
exemestane 258494: Aromasin; bicalutamide 83008: Casodex; leuprolide 42375: leuprorelin, Lupron, Eligard
abiraterone 1100072: Zytiga; enzalutamide 1307298: Xtandi; palbociclib 1601374: Ibrance
cyclophosphamide 3002: Cytoxan; cisplatin 2555; carboplatin 40048; oxaliplatin 32592
paclitaxel 56946: Taxol; docetaxel 72962: Taxotere; doxorubicin 3639; vincristine 11202
fluorouracil 4492; capecitabine 194000: Xeloda; gemcitabine 12574: Gemzar; mercaptopurine 103
hydroxyurea 5552: hydroxycarbamide, Hydrea; lenalidomide 342369: Revlimid; leucovorin 6313: folinic acid
imatinib 282388: Gleevec, Glivec; ibrutinib 1442981: Imbruvica; venetoclax 1747556: Venclexta
trastuzumab 224905: Herceptin; pembrolizumab 1547545: Keytruda; nivolumab 1597876: Opdivo
goserelin: Zoladex; apremilast: Otezla; upadacitinib: Rinvoq; vedolizumab: Entyvio

# Stomach and bowel
omeprazole 7646: Prilosec, Losec; esomeprazole 283742: Nexium; pantoprazole 40790: Protonix
lansoprazole 17128: Prevacid, Zoton; dexlansoprazole 816346: Dexilant; rabeprazole 114979: Aciphex
famotidine 4278: Pepcid; ranitidine 9143; cimetidine 2541: Tagamet; sucralfate 10156: Carafate
ondansetron 26225: Zofran; metoclopramide 6915: Reglan, Primperan; domperidone 3626: Motilium
prochlorperazine 8704: Compazine; promethazine 8745: Phenergan; meclizine 6676: meclozine, Antivert
scopolamine 9601: hyoscine; hyoscyamine 153970: Levsin; dicyclomine 3361: dicycloverine, Bentyl
docusate 82003: Colace; sennosides 36387: senna, Senokot; bisacodyl 1596; lactulose 6218
polyethylene glycol 3350 221147: macrogol 3350, peg 3350, Miralax; psyllium 8928: ispaghula
linaclotide 1307404: Linzess; loperamide 6468: Imodium; simethicone 9796; misoprostol 42331: Cytotec
diphenoxylate 3500; atropine + diphenoxylate: Lomotil; ursodiol: ursodeoxycholic acid, Actigall
mesalamine 52582: 5-asa, mesalazine, Asacol, Pentasa, Lialda, Octasa

# Airways and allergy
cetirizine 20610: Zyrtec; levocetirizine 356887: Xyzal; loratadine 28889: Claritin
desloratadine 275635: Clarinex; fexofenadine 87636: Allegra; diphenhydramine 3498: Benadryl
hydroxyzine 5553: Atarax, Vistaril; chlorpheniramine 2400: chlorphenamine; azelastine 18603
montelukast 88249: Singulair; theophylline 10438; roflumilast 1091836: Daliresp; acetylcysteine 197
guaifenesin 5032: Mucinex; dextromethorphan 3289; benzonatate 18993: Tessalon; pseudoephedrine 8896
fluticasone 41126: Flovent (inhaled), Flixotide (inhaled), Flonase Allergy Relief (nasal), Flonase (nasal)
budesonide 19831: Pulmicort (inhaled), Rhinocort (nasal), Entocort; beclomethasone 1347: Qvar (inhaled), Clenil (inhaled)
mometasone 108118: Asmanex (inhaled), Nasonex (nasal), Elocon (topical); oxymetazoline 7812: Mucinex Nasal (nasal)

# Bronchodilators (inhaled)
albuterol 435: salbutamol, Ventolin, Salamol, ProAir, Proventil; levalbuterol 237159: levosalbutamol, Xopenex
ipratropium 7213: Atrovent; tiotropium 69120: Spiriva with HandiHaler, Spiriva; umeclidinium 1487514: Incruse
salmeterol 36117: Serevent; formoterol 25255: Foradil; vilanterol 1424884
fluticasone + salmeterol: Advair, Seretide, Wixela; budesonide + formoterol: Symbicort, DuoResp
fluticasone + vilanterol: Breo, Relvar; fluticasone + umeclidinium + vilanterol: Trelegy
albuterol + ipratropium: Combivent, DuoNeb; umeclidinium + vilanterol: Anoro; beclomethasone + formoterol: Fostair

# Glaucoma (eye)
latanoprost 43611: Xalatan; bimatoprost 283810: Lumigan; travoprost 283809: Travatan
brimonidine 134615: Alphagan; dorzolamide 60207: Trusopt; brinzolamide 194881: Azopt
dorzolamide + timolol: Cosopt; brimonidine + timolol: Combigan

# Skin (topical)
clobetasol 2590: Temovate, Dermovate; fluocinonide 4462: Lidex; mupirocin 42372: Bactroban
capsaicin 1992; permethrin 33199; benzoyl peroxide 1418; silver sulfadiazine 9793: Silvadene
camphor; menthol 6750; camphor + menthol: Sarna Lotion

# Eyes and skin, in several forms
timolol 10600: Timoptic (eye); pilocarpine 8328; olopatadine 135391: Patanol (eye)
tretinoin 10753; isotretinoin 6064: Accutane; bacitracin 1291; chlorhexidine 2358
ketotifen 6146: Zaditor (eye), Claritin Eye (eye)

# Minerals and vitamins
potassium chloride 8591: kcl, Klor-Con, K-Dur, K-Tab; potassium citrate 54993: Urocit-K
sodium chloride 9863: nacl, normal saline; sodium bicarbonate 36676; zinc sulfate 39954
calcium carbonate 1897: Tums; calcium citrate 47613; calcium acetate 214342: PhosLo
calcium gluconate 1908; calcium chloride 1901; magnesium oxide 6582; magnesium sulfate 6585
magnesium citrate 52356; magnesium hydroxide 6581: milk of magnesia; iron sucrose 24909: Venofer
ferrous sulfate 24947: feso4, sulfato ferroso; ferrous gluconate 24942; ferrous fumarate 24941
sevelamer 214824: sevelamer carbonate, Renvela, Renagel; cinacalcet 407990: Sensipar
cholecalciferol 2418: vit d3, vitamin d3; ergocalciferol 4018: vit d2, vitamin d2; calcitriol 1894: Rocaltrol
cyanocobalamin 11248: vit b12, vitamin b12; hydroxocobalamin 5514; folic acid 4511; thiamine 10454: vitamin b1
pyridoxine 684879: vitamin b6; ascorbic acid 1151: vitamin c, vit c
`
