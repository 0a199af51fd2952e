AllCops:
  TargetRubyVersion: 3.1
  NewCops: disable
  SuggestExtensions: false

# The project doesn't limit the size of functions.
Metrics:
  Enabled: false
