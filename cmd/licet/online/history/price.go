package history

import (
	"context"
	"fmt"

	"github.com/urfave/cli/v2"

	"github.com/licet/licet/api/apiv1"
	"github.com/licet/licet/client"
	"github.com/licet/licet/cmd/licet/command"
	"github.com/licet/licet/fsm/signed"
	"github.com/licet/licet/internal/display/noun"
	"github.com/licet/licet/internal/display/reportnoun"
)

// Price is `licet settings price`.
func Price() *cli.Command {
	return command.Group("price", "record seat prices, so that reports can show costs",
		command.Verb{Name: "list", Usage: "list the prices", Flags: command.ReadFlags(), Run: priceList}.Command(),
		command.Verb{
			Name:         "set",
			Usage:        "set the yearly price of a seat of a product",
			Args:         []string{"PRODUCT", "PRICE"},
			Run:          priceSet,
			BriefInPipes: true,
			Flags: command.WriteFlags(
				&cli.StringFlag{Name: "vendor", Usage: "the product of `VENDOR`, if several vendors use that name"},
			),
			About: "PRICE is a number such as 4200 or 4200.50, in the currency of the setting `currency`. 0 removes the price.\n" +
				"If products cost units, set the price of one unit on the product that provides the units.",
		}.Command(),
	)
}

func priceList(s *command.Session) error {
	read := func(c *client.Client, o []client.ReadOption) (*client.Answer[apiv1.PriceList], error) {
		return c.Prices(s.Ctx(), o...)
	}
	return command.ReadAndPrint(s, read, func(p *command.Page, x apiv1.PriceList) {
		p.Table(reportnoun.Prices.List(x.Prices))
	})
}

func priceSet(s *command.Session) error {
	if err := signed.CheckName("PRODUCT", s.Args[0]); err != nil {
		return s.Usagef("%v", err)
	}
	cents, err := reportnoun.ParseCents(s.Args[1])
	if err != nil {
		return s.Usagef("PRICE: %v", err)
	}
	before, err := command.ReadBeforeUpdate(s, func(c *client.Client) (*client.Answer[apiv1.PriceList], error) {
		return c.Prices(s.Ctx())
	})
	if err != nil {
		return err
	}
	send := func(ctx context.Context, c *client.Client) (*client.Answer[apiv1.Price], error) {
		return c.PutPrice(ctx, s.Args[0], apiv1.PriceChange{Vendor: s.String("vendor"), Cents: cents})
	}
	return command.ChangeAndPrint(s, send, func(p *command.Page, price apiv1.Price) {
		if !p.Brief {
			p.Table(reportnoun.Prices.List([]apiv1.Price{price}))
			return
		}
		var old apiv1.Price
		for _, previous := range before.Prices {
			if previous.Product == price.Product && previous.Vendor == price.Vendor {
				old = previous
			}
		}
		p.ConfirmUpdate("product "+price.Product, noun.Changes(priceFields(old), priceFields(price)))
	})
}

// priceFields returns a price in the form that noun.Changes compares.
func priceFields(price apiv1.Price) map[string]string {
	if price.Cents == 0 {
		return map[string]string{}
	}
	return map[string]string{"price": fmt.Sprintf("%d.%02d %s", price.Cents/100, price.Cents%100, price.Currency)}
}
