// Package upgrade tests upgrades on real daemons: feature levels, rolling upgrades, the data of earlier
// releases, and months of simulated operation. It has only tests.
package upgrade
