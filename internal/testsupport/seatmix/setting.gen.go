// Code generated from api/spec by `make generate`. DO NOT EDIT.

package seatmix

import "github.com/licet/licet/fsm/fsmpb"

// plainSettings are the settings that are drawn from a list of values.
var plainSettings = []Setting{
	{"shared", func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.Shared = Pick[bool](w.Dice, "shared", true, false)
	}, func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.Shared }},
	{"order", func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.Order = Pick[uint32](w.Dice, "order", 0, 1, 2)
	}, func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.Order != 0 }},
	{"pass for", func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.PassFor = Pick[uint32](w.Dice, "pass for", 0, 30, 0, 10)
	}, func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.PassFor != 0 }},
	{"max head start", func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.MaxHeadStart = Pick[uint32](w.Dice, "max head start", 600, 0, 20, 600)
	}, func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.MaxHeadStart != 0 }},
	{"linger", func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.Linger = Pick[uint32](w.Dice, "linger", 0, 60, 20)
	}, func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.Linger != 0 }},
	{"ride out", func(w World, p *fsmpb.Pool, _ *fsmpb.PoolProduct) {
		p.RideOut = Pick[uint32](w.Dice, "ride out", 0, 120)
	}, func(p *fsmpb.Pool, _ *fsmpb.PoolProduct) bool { return p.RideOut != 0 }},
}
