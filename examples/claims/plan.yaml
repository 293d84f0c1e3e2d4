# A made-up plan. docs/add-ons/claims.md#claim-formats explains the keys.
payer:
  name: Example Health Plan
  id: EXAMPLE01
  taxId: 00-0000001
  address: 1 Example Street
  city: Springfield
  state: IL
  zip: 62701
currency: USD
copay: 20.00
coinsurancePercent: 10
fees:
  - code: 99213 # office visit
    allowed: 90.00
    maxUnits: 1
  - code: 83036 # HbA1c test
    allowed: 13.50
    maxUnits: 1
    copay: 0
    diagnoses: [E10, E11, R73]
  - code: 36415 # blood draw
    allowed: 3.00
    bundledInto: [99213]
  - code: 15780 # cosmetic
    allowed: 0
    covered: false
members:
  - id: EX1000001
    start: 2025-01-01
    dependents: [Mia]
  - id: EX1000002
    start: 2025-01-01
    end: 2025-12-31
