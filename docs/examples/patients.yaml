# One row for each patient of FHIR R4 bundles, under the Safe Harbor rules. Roles are for `stele anonymize`.
version: 1
rows: Patient
dates: year
columns:
  - { name: gender, path: gender, role: quasi-identifier }
  - { name: age, path: birthDate, take: age, role: quasi-identifier }
  - { name: zip3, path: address.postalCode, take: zip3, role: quasi-identifier }
  - name: state
    path: address.state
    role: quasi-identifier
    values: [
      AL, AK, AZ, AR, CA, CO, CT, DE, DC, FL, GA, HI, ID, IL, IN, IA, KS, KY, LA, ME, MD, MA, MI, MN, MS, MO, MT, NE,
      NV, NH, NJ, NM, NY, NC, ND, OH, OK, OR, PA, RI, SC, SD, TN, TX, UT, VT, VA, WA, WV, WI, WY, Alabama, Alaska,
      Arizona, Arkansas, California, Colorado, Connecticut, Delaware, District of Columbia, Florida, Georgia, Hawaii,
      Idaho, Illinois, Indiana, Iowa, Kansas, Kentucky, Louisiana, Maine, Maryland, Massachusetts, Michigan, Minnesota,
      Mississippi, Missouri, Montana, Nebraska, Nevada, New Hampshire, New Jersey, New Mexico, New York, North Carolina,
      North Dakota, Ohio, Oklahoma, Oregon, Pennsylvania, Rhode Island, South Carolina, South Dakota, Tennessee, Texas,
      Utah, Vermont, Virginia, Washington, West Virginia, Wisconsin, Wyoming
    ]
  - name: race
    path: 'extension[url=http://hl7.org/fhir/us/core/StructureDefinition/us-core-race].extension[url=ombCategory].valueCoding.display'
    role: quasi-identifier
    values: [
      American Indian or Alaska Native, Asian, Black or African American, Native Hawaiian or Other Pacific Islander,
      White, Other, Other Race, Unknown, Asked but unknown
    ]
  - { name: marital, path: maritalStatus.coding.code, role: quasi-identifier }
  - { name: encounters, from: Encounter, take: count, role: insensitive }
  - { name: firstSeen, from: Encounter, path: period.start, take: year, role: insensitive }
  - { name: height, from: Observation, where: { path: code.coding.code, is: 8302-2 }, path: valueQuantity.value, take: number, unit: cm, range: [20, 250], pick: last, role: insensitive }
  - name: smoking
    from: Observation
    where: { path: code.coding.code, is: 72166-2 }
    path: valueCodeableConcept.coding.display
    pick: last
    role: insensitive
    values: [
      Never smoker, Former smoker, Current every day smoker, Current some day smoker, Unknown if ever smoked,
      Never smoked tobacco (finding), Ex-smoker (finding), Smokes tobacco daily (finding)
    ]
  - { name: conditions, from: Condition, path: code.coding.code, pick: all, role: sensitive }
  - { name: hypertension, from: Condition, where: { path: code.coding.code, is: '38341003' }, take: present, role: sensitive }
