# The documentation site. Build it with scripts/site. hooks.py reads the navigation from docs/README.md.
site_name: Signet
site_description: The manual of Signet, a key management and signing daemon
docs_dir: ../../../docs
hooks: [hooks.py]
extra_css: [signet.css]
extra_javascript: [{ path: query.js, type: module }]
exclude_docs: |
  node_modules/
  __pycache__/

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  custom_dir: theme
  font: false # web fonts would come from another host
  icon:
    logo: material/key-variant
  features: [content.code.copy, navigation.footer, navigation.top, search.highlight]
  palette:
    - media: "(prefers-color-scheme)"
      toggle: { icon: material/brightness-auto, name: Switch to the light theme }
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: { icon: material/weather-sunny, name: Switch to the dark theme }
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: { icon: material/weather-night, name: Use the system's theme }

plugins:
  - search:
      # Words end at punctuation, except that a name such as min_decryption_version stays whole.
      separator: '[\s\-,.:;!?=/|\[\]{}()"`]+|&[lg]t;'
      fields:
        title: { boost: 100 } # with the default of 1,000, one word in a heading beats all words in a text

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - sane_lists
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } } # as on GitHub
